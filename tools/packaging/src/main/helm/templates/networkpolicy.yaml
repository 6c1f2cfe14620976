{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "escrowmq.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "escrowmq.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "escrowmq.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "escrowmq.selector" . | nindent 14 }}
    {{- range $kind := list "clients" "operators" }}
    {{- with get $.Values.networkPolicy $kind }}
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        {{- range (include "escrowmq.ports" $ | fromYaml).ports }}
        {{- /* With externalAccess, servers reach each other through the load balancers, as clients do. */}}
        {{- if or (eq .from $kind) (and $.Values.externalAccess.enabled (eq .from "servers") (eq $kind "operators")) }}
        - port: {{ .port }}
        {{- end }}
        {{- end }}
    {{- end }}
    {{- end }}
{{- end }}
