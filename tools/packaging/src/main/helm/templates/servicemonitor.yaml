{{- $monitor := .Values.metrics.serviceMonitor }}
{{- if $monitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "escrowmq.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "escrowmq.labels" . | nindent 4 }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "escrowmq.selector" . | nindent 6 }}
      app.kubernetes.io/component: headless
  endpoints:
    - port: admin
      path: /actuator/prometheus
      interval: {{ $monitor.interval }}
      {{- with .Values.tls.existingSecret }}
      scheme: https
      tlsConfig:
        serverName: {{ include "escrowmq.name" $ }}-0.{{ include "escrowmq.advertisedDomain" $ }}
        {{- if $.Values.tls.caKey }}
        ca:
          secret: {name: {{ quote . }}, key: {{ quote $.Values.tls.caKey }}}
        {{- end }}
      {{- end }}
      {{- with $monitor.existingSecret }}
      basicAuth:
        username: {name: {{ quote . }}, key: username}
        password: {name: {{ quote . }}, key: password}
      {{- end }}
      # The alerts expect the job escrowmq, and that the servers' series differ only in the label instance.
      relabelings:
        - {action: replace, targetLabel: job, replacement: escrowmq}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
        - {action: labeldrop, regex: pod}
{{- end }}
