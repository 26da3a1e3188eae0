# For plain clients: the servers that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "holt.name" . }}
  labels: {{- include "holt.labels" . | nindent 4 }}
  {{- with (.Values.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ (.Values.service).type | default "ClusterIP" }}
  selector: {{- include "holt.serverLabels" . | nindent 4 }}
  ports: [{ name: base, port: 7000 }]
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "holt.name" . }}-servers
  labels: {{- include "holt.serverLabels" . | nindent 4 }}
spec:
  clusterIP: None
  # Servers become ready by reaching each other, so they need their names before that.
  publishNotReadyAddresses: true
  selector: {{- include "holt.serverLabels" . | nindent 4 }}
  ports: [{ name: base, port: 7000 }, { name: http, port: 9121 }]
