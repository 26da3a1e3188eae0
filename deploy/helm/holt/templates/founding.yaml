# The permission to found a cluster is a file, so that withdrawing it restarts no server.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "holt.name" . }}-founding
  labels: {{- include "holt.labels" . | nindent 4 }}
data:
  about: Empty founders found a cluster while there is a key "permit" here.
  {{- if include "holt.mayFound" . }}
  permit: "yes"
  {{- end }}
