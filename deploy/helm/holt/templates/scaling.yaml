{{- /*
Before the StatefulSet shrinks, its last servers are removed from the cluster. After it has grown,
the new ones get replicas. An upgrade that may still found the cluster has nothing to scale.
*/}}
{{- $addresses := include "holt.addresses" (list . .Values.servers) | splitList " " }}
{{- range $job, $when := dict "shrink" "pre" "grow" "post" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "holt.name" $ }}-{{ $job }}
  labels: {{- include "holt.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $when }}-rollback{{ if not (include "holt.mayFound" $) }},{{ $when }}-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    metadata:
      labels: {{- include "holt.labels" $ | nindent 8 }}
    spec:
      {{- include "holt.pod" $ | nindent 6 }}
      restartPolicy: OnFailure
      containers:
        - name: {{ $job }}
          {{- include "holt.container" $ | nindent 10 }}
          args:
            - cluster
            - set-servers
            {{- range $addresses }}
            - {{ . }}
            {{- end }}
            - --connect={{ first $addresses }}
            {{- if eq $job "shrink" }}
            - --shrink-only
            {{- end }}
          env: {{- include "holt.accessVariables" $ | nindent 12 }}
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 256Mi }
          volumeMounts: {{- include "holt.accessMounts" $ | nindent 12 }}
      volumes: {{- include "holt.accessVolumes" $ | nindent 8 }}
{{- end }}
