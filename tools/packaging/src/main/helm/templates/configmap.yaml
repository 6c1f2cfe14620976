apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "escrowmq.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "escrowmq.labels" . | nindent 4 }}
data:
  escrowmq.yaml: |
    {{- include "escrowmq.settingsFile" . | nindent 4 }}
