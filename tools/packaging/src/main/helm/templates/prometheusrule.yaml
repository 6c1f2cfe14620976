{{- if .Values.metrics.prometheusRule.enabled }}
{{- /* Adds the release's labels to every metric, so that two releases do not report each other's problems. */}}
{{- $scope := printf "namespace=%q,service=\"%s-headless\"" .Release.Namespace (include "escrowmq.name" .) }}
{{- $alerts := .Files.Get "alerts.yaml" | fromYaml }}
{{- range $alerts.groups }}
{{- range .rules }}
{{- $scoped := regexReplaceAll "\\b(up|(?:escrowmq|disk|jvm)_[a-z0-9_]+)\\b" .expr (printf "${1}{%s}" $scope) }}
{{- $_ := set . "expr" (replace "}{" "," $scoped) }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "escrowmq.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "escrowmq.labels" . | nindent 4 }}
    {{- with .Values.metrics.prometheusRule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- toYaml $alerts | nindent 2 }}
{{- end }}
