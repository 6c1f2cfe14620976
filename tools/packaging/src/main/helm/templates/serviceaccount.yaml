{{- if not .Values.serviceAccountName }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "escrowmq.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "escrowmq.labels" . | nindent 4 }}
automountServiceAccountToken: false
{{- end }}
