apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "holt.name" . }}
  labels: {{- include "holt.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "holt.name" . }}-servers
  replicas: {{ int .Values.servers }}
  # Starting in order would deadlock: the first server is not ready without the others.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "holt.serverLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "holt.serverLabels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "holt.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 60
      {{- $selector := dict "matchLabels" (include "holt.serverLabels" . | fromYaml) }}
      {{- $onOneNode := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread.nodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $onOneNode }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - { weight: 100, podAffinityTerm: {{ toJson $onOneNode }} }
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {{ toJson $selector }}
      containers:
        - name: holt
          {{- include "holt.container" . | nindent 10 }}
          env:
            - { name: POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            # Empty where Kubernetes does not copy this label from the node.
            - name: HOLT_ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - { name: HOLT_JOIN, value: "{{ include "holt.domain" . }}:7000" }
            - { name: HOLT_JOIN_AS, value: "$(POD).{{ include "holt.domain" . }}:7000" }
            - { name: HOLT_FOUNDERS, value: "{{ include "holt.addresses" (list . .Values.founding.founders) }}" }
            - { name: HOLT_FOUNDING_GROUPS, value: "{{ int .Values.founding.groups }}" }
            - { name: HOLT_FOUNDING_PERMIT_FILE, value: /etc/holt/founding/permit }
            - { name: HOLT_AUTO_REPLACE, value: "{{ ternary "yes" "no" .Values.autoReplace }}" }
            - { name: HOLT_BUS_SECRET_FILE, value: /etc/holt/secrets/bus-secret }
            # Probes connect to the pod's address, which may be an IPv6 address.
            - { name: HOLT_HTTP_BIND, value: "* -::*" }
            {{- include "holt.accessVariables" . | nindent 12 }}
            {{- if .Values.tls.secretName }}
            - { name: HOLT_TLS_AUTH_CLIENTS, value: "{{ ternary "yes" "no" .Values.tls.requireClientCertificates }}" }
            {{- end }}
            {{- if .Values.backups.claimName }}
            - { name: HOLT_BACKUP_DIR, value: /backups }
            - { name: HOLT_BACKUP_EVERY, value: "{{ int .Values.backups.everySeconds }}" }
            - { name: HOLT_BACKUP_KEEP, value: "{{ int .Values.backups.keep }}" }
            {{- end }}
            {{- range $name, $value := .Values.options }}
            - name: HOLT_{{ $name | upper | replace "-" "_" }}
              value: {{ kindIs "string" $value | ternary $value (int64 $value) | quote }}
            {{- end }}
          ports:
            - { name: base, containerPort: 7000 }
            - { name: http, containerPort: 9121 }
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
            failureThreshold: 12
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: founding, mountPath: /etc/holt/founding, readOnly: true }
            {{- include "holt.accessMounts" . | nindent 12 }}
            {{- if .Values.backups.claimName }}
            - { name: backups, mountPath: /backups }
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: founding, configMap: { name: {{ include "holt.name" . }}-founding } }
        {{- include "holt.accessVolumes" . | nindent 8 }}
        {{- with .Values.backups.claimName }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ . | quote }} } }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.storage.size }} } }
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
