{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "holt.name" . }}
  labels: {{ merge (include "holt.labels" . | fromYaml) .Values.serviceMonitor.labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "holt.serverLabels" . | nindent 6 }}
  endpoints:
    - port: http
      interval: {{ .Values.serviceMonitor.interval }}
      basicAuth:
        username: { name: {{ include "holt.secretName" . | quote }}, key: username }
        password: { name: {{ include "holt.secretName" . | quote }}, key: password }
      {{- with .Values.tls.secretName }}
      scheme: https
      tlsConfig:
        serverName: {{ include "holt.name" $ }}.{{ $.Release.Namespace }}.svc
        ca: { secret: { name: {{ . | quote }}, key: ca.crt } }
        {{- if $.Values.tls.requireClientCertificates }}
        cert: { secret: { name: {{ . | quote }}, key: tls.crt } }
        keySecret: { name: {{ . | quote }}, key: tls.key }
        {{- end }}
      {{- end }}
{{- end }}
