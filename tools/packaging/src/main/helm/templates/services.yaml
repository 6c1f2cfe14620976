{{- $ports := (include "escrowmq.ports" . | fromYaml).ports }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "escrowmq.name" . }}-headless
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "escrowmq.labels" . | nindent 4 }}
    app.kubernetes.io/component: headless
spec:
  clusterIP: None
  # Members must reach each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "escrowmq.selector" . | nindent 4 }}
  ports:
    {{- range $ports }}
    {{- include "escrowmq.servicePort" . | nindent 4 }}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "escrowmq.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "escrowmq.labels" . | nindent 4 }}
spec:
  # A session of the console exists on one server only.
  sessionAffinity: ClientIP
  selector:
    {{- include "escrowmq.selector" . | nindent 4 }}
  ports:
    {{- range $ports }}
    {{- if .shared }}
    {{- include "escrowmq.servicePort" . | nindent 4 }}
    {{- end }}
    {{- end }}
{{- $external := .Values.externalAccess }}
{{- if $external.enabled }}
{{- range until (include "escrowmq.replicas" . | int) }}
{{- $pod := printf "%s-%d" (include "escrowmq.name" $) . }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-external
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "escrowmq.labels" $ | nindent 4 }}
  annotations:
    {{- merge (dict "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s" $pod $external.domain)) $external.annotations | toYaml | nindent 4 }}
spec:
  type: LoadBalancer
  # Keeps the client's address, on which rights and connection limits depend.
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true
  {{- with $external.loadBalancerClass }}
  loadBalancerClass: {{ quote . }}
  {{- end }}
  {{- with $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector:
    {{- include "escrowmq.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    {{- range $ports }}
    {{- if and (ne .from "members") (or (ne .from "operators") $external.admin) }}
    {{- include "escrowmq.servicePort" . | nindent 4 }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
