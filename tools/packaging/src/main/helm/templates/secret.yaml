{{- $name := include "escrowmq.generatedSecret" . }}
{{- $secrets := include "escrowmq.secrets" . | fromYaml }}
{{- if has $name (list $secrets.auth $secrets.encryption) }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace $name | dig "data" dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "escrowmq.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, and their users need this key.
    helm.sh/resource-policy: keep
# lookup finds nothing in helm template, which would generate another key at every run. Kubernetes then refuses the change.
immutable: true
data:
  {{- with $stored }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{ quote .Values.auth.secretKey }}: {{ randAlphaNum 32 | b64enc | quote }}
  {{ quote .Values.encryption.keysKey }}: {{ randBytes 32 | b64enc | quote }}
  {{- end }}
{{- end }}
