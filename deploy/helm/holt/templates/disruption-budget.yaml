apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "holt.name" . }}
  labels: {{- include "holt.labels" . | nindent 4 }}
spec:
  # A group has three replicas, however many servers there are.
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "holt.serverLabels" . | nindent 6 }}
