{{- $minReadySeconds := int (dig "minReadySeconds" 35 .Values.AsMap) -}}
{{- $archive := .Values.archive | default dict -}}
{{- $founding := .Values.founding -}}
{{- if and (or $founding.until $founding.keySecret) (not $founding.from) -}}
{{- fail "founding.until and founding.keySecret need founding.from" -}}
{{- end -}}
{{- if and $archive.location $archive.encryptTo .Values.backups.claimName -}}
{{- fail "archive.encryptTo excludes backups.claimName, because backups on a volume are not encrypted" -}}
{{- end -}}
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
  minReadySeconds: {{ $minReadySeconds }}
  {{- if eq (dig "updateStrategy" "type" "" .Values.AsMap) "OnDelete" }}
  # The null removes the defaults of a rolling update, which Kubernetes rejects with OnDelete.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  {{- else }}
  updateStrategy: { type: RollingUpdate }
  {{- end }}
  selector:
    matchLabels: {{- include "holt.serverLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ include "holt.merged" (list .Values.podLabels (include "holt.serverLabels" . | fromYaml)) }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "holt.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ int (.Values.terminationGracePeriodSeconds | default 60) }}
      {{- $selector := dict "matchLabels" (include "holt.serverLabels" . | fromYaml) }}
      {{- $onOneNode := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
      {{- $apart := dict "requiredDuringSchedulingIgnoredDuringExecution" (list $onOneNode) }}
      {{- if eq .Values.spread.nodes "preferred" }}
      {{- $apart = dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $onOneNode)) }}
      {{- end }}
      affinity: {{ include "holt.merged" (list (dict "podAntiAffinity" $apart) .Values.affinity) }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector: {{ toJson $selector }}
      containers:
        - name: holt
          {{- include "holt.container" . | nindent 10 }}
          {{- with $founding.from }}
          # An image before 0.16.0 refuses this argument. It would ignore a variable, and start empty.
          args: [server, {{ printf "--founding-from=%s" . | quote }}]
          {{- end }}
          {{- with $archive.credentialsSecret }}
          envFrom: [{ secretRef: { name: {{ . | quote }} } }]
          {{- end }}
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
            {{- with $founding.until }}
            - { name: HOLT_FOUNDING_UNTIL, value: {{ . | quote }} }
            {{- end }}
            {{- if $founding.keySecret }}
            - { name: HOLT_FOUNDING_KEY_FILE, value: /etc/holt/founding-key/key }
            {{- end }}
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
            {{- if $archive.location }}
            - { name: HOLT_ARCHIVE, value: {{ $archive.location | quote }} }
            - { name: HOLT_ARCHIVE_KEEP, value: "{{ int ($archive.keepSeconds | default 604800) }}" }
            {{- with $archive.encryptTo }}
            - { name: HOLT_BACKUP_ENCRYPT_TO, value: {{ join " " . | quote }} }
            {{- end }}
            {{- end }}
            {{- range $name, $value := .Values.options }}
            - name: HOLT_{{ $name | upper | replace "-" "_" }}
              value: {{ kindIs "string" $value | ternary $value (int64 $value) | quote }}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: base, containerPort: 7000 }
            - { name: http, containerPort: 9121 }
          {{- $livez := dict "path" "/livez" "port" "http" }}
          {{- $startup := dict "httpGet" $livez "periodSeconds" 2 "failureThreshold" 60 }}
          {{- $liveness := dict "httpGet" $livez "timeoutSeconds" 5 "failureThreshold" 12 }}
          {{- $readiness := dict "httpGet" (dict "path" "/readyz" "port" "http") "periodSeconds" 2 "timeoutSeconds" 2 }}
          {{- /* These versions ignore minReadySeconds in the rolling update of a Parallel StatefulSet. */}}
          {{- if semverCompare "<1.34.0-0" .Capabilities.KubeVersion.Version }}
          {{- $_ := set $readiness "initialDelaySeconds" $minReadySeconds }}
          {{- end }}
          startupProbe: {{ include "holt.merged" (list $startup .Values.startupProbe) }}
          livenessProbe: {{ include "holt.merged" (list $liveness .Values.livenessProbe) }}
          readinessProbe: {{ include "holt.merged" (list $readiness .Values.readinessProbe) }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: founding, mountPath: /etc/holt/founding, readOnly: true }
            {{- if $founding.keySecret }}
            - { name: founding-key, mountPath: /etc/holt/founding-key, readOnly: true }
            {{- end }}
            {{- include "holt.accessMounts" . | nindent 12 }}
            {{- if .Values.backups.claimName }}
            - { name: backups, mountPath: /backups }
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: founding, configMap: { name: {{ include "holt.name" . }}-founding } }
        {{- with $founding.keySecret }}
        # Optional, so that pods still start when the private key has been deleted.
        - { name: founding-key, secret: { secretName: {{ . | quote }}, optional: true } }
        {{- end }}
        {{- include "holt.accessVolumes" . | nindent 8 }}
        {{- with .Values.backups.claimName }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ . | quote }} } }
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.storage.size }} } }
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
