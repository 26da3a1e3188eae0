{{- if not .Values.existingSecret }}
{{- $known := (lookup "v1" "Secret" .Release.Namespace (include "holt.name" .)).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "holt.name" . }}
  labels: {{- include "holt.labels" . | nindent 4 }}
  # The volumes outlive the release, too.
  annotations: { helm.sh/resource-policy: keep }
# Where `lookup` finds nothing, an upgrade fails instead of changing the secrets of running servers.
immutable: true
data:
  username: {{ b64enc "default" }}
  password: {{ get $known "password" | default (randAlphaNum 32 | b64enc) }}
  bus-secret: {{ get $known "bus-secret" | default (printf "encrypted-%s" (randAlphaNum 48) | b64enc) }}
{{- end }}
