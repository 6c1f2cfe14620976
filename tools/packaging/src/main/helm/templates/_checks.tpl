{{/* Refuses values that are missing or contradict each other. Each line of a check's output is one problem, with its remedy. */}}
{{- define "escrowmq.check" -}}
{{- $problems := list }}
{{- range $check := list "mode" "security" "pod" "network" "settings" "upgrade" }}
{{- range include (print "escrowmq.check." $check) $ | splitList "\n" }}
{{- with trim . }}{{ $problems = append $problems . }}{{ end }}
{{- end }}
{{- end }}
{{- if $problems }}
{{- fail (printf "\n\nEscrowMQ cannot be installed with these values:\n- %s" (join "\n- " $problems)) }}
{{- end }}
{{- end }}

{{- define "escrowmq.check.mode" }}
{{- if and (hasKey .Values "enabled") (not .Values.enabled) }}
enabled is false, which takes effect only as the condition of a dependency. Add "condition: escrowmq.enabled" to the parent chart, or remove the value.
{{- end }}
{{- $replicas := include "escrowmq.replicas" . | int }}
{{- with .Values }}
{{- if and (eq .mode "single") (or (gt $replicas 1) .shards) }}
replicas or shards is set, but the mode single is one server with its own store. Remove the value, or set mode to replicated or database.
{{- end }}
{{- if and (eq .mode "replicated") (lt $replicas 3) }}
replicas is {{ $replicas }}, but a replicated store needs three members to survive a failure. Set replicas to at least 3.
{{- end }}
{{- if and (ne .mode "replicated") .replication.zones }}
replication.zones is set, but the mode {{ .mode }} does not replicate. Set mode to replicated, or remove replication.
{{- end }}
{{- $engine := .database.engine | default "jdbc" }}
{{- if eq .mode "database" }}
{{- if has $engine (list "commitlog" "rocksdb" "raft") }}
database.engine is {{ $engine }}, which needs volumes. Set mode to single or replicated, and remove database.
{{- else if and (eq $engine "jdbc") (not .database.url) }}
database.url is missing. Set it to the JDBC URL of the database.
{{- else if hasPrefix "jdbc:h2:" .database.url }}
database.url names H2, which servers cannot share. Use a database server, or the mode single.
{{- else if regexMatch "(?i)password=|//[^/?]*:[^/?]*@" .database.url }}
database.url contains a password, which would be readable in a ConfigMap. Put it into a Secret, and set database.existingSecret.
{{- end }}
{{- range $name, $other := .database.others }}
{{- if ne $engine "jdbc" }}
database.others is set, but only the engine jdbc has several databases. Remove database.others.
{{- else if eq $name "home" }}
database.others has home, which is the name of the database of database.url. Choose another name.
{{- else if regexMatch "(?i)password=|//[^/?]*:[^/?]*@" $other.url }}
database.others.{{ $name }}.url contains a password, which would be readable in a ConfigMap. Put it into a Secret, and set database.others.{{ $name }}.existingSecret.
{{- end }}
{{- end }}
{{- if or .persistence.size .persistence.storageClass .persistence.labels .persistence.annotations }}
persistence is set, but servers of the mode database have no volumes. Remove persistence.
{{- end }}
{{- else if or .database.url .database.username .database.existingSecret .database.others (ne $engine "jdbc") }}
database is set, but the mode {{ .mode }} keeps messages on volumes. Set mode to database, or remove database.
{{- end }}
{{- end }}
{{- end }}

{{- define "escrowmq.check.security" }}
{{- with .Values }}
{{- if not (or .tls.existingSecret .allowInsecure) }}
tls.existingSecret is missing, so messages and secrets would cross the network unencrypted. Name a Secret with tls.crt and tls.key, or set allowInsecure for a trial.
{{- end }}
{{- range $name, $setting := dict "ldap" "escrowmq.security.ldap.url" "oidc" "escrowmq.security.oidc.issuer" }}
{{- $login := get $.Values $name }}
{{- if and $login.caKey (not $login.existingSecret) }}
{{ $name }}.caKey is set without a Secret. Set {{ $name }}.existingSecret.
{{- else if and $login.existingSecret (not (hasKey $.Values.settings $setting)) }}
{{ $name }}.existingSecret is set, but settings has no {{ $setting }}. Add the settings of docs/operating/login.md.
{{- end }}
{{- end }}
{{- if ne .mode "replicated" }}
{{- if .replication.existingSecret }}
replication.existingSecret is set, but the mode {{ .mode }} does not replicate. Set mode to replicated, or remove replication.
{{- end }}
{{- else if not .replication.existingSecret }}
replication.existingSecret is missing, and members accept each other only by certificate. Name a Secret with tls.crt, tls.key and ca.crt.
{{- else if eq .replication.existingSecret .tls.existingSecret }}
replication.existingSecret is the Secret of tls, so every certificate of that issuer would make its owner a member. Use a Secret of a separate authority.
{{- end }}
{{- $monitor := .metrics.serviceMonitor }}
{{- if and $monitor.enabled (include "escrowmq.secrets" $ | fromYaml).auth (not $monitor.existingSecret) }}
metrics.serviceMonitor.existingSecret is missing, and metrics need a log-in. Name a Secret with username and password of a user with the action get on Cluster:*.
{{- end }}
{{- if and .metrics.prometheusRule.enabled (not $monitor.enabled) }}
metrics.prometheusRule is enabled, but its alerts need the labels of the ServiceMonitor. Set metrics.serviceMonitor.enabled.
{{- end }}
{{- end }}
{{- if and .Values.metrics.prometheusRule.enabled (not (.Files.Get "alerts.yaml")) }}
metrics.prometheusRule is enabled, but the chart's source folder has no alerts. Install the chart that ./mq package writes.
{{- end }}
{{- end }}

{{/* Converts 512Mi, 2Gi, 512m or 2g to mebibytes. */}}
{{- define "escrowmq.mebibytes" -}}
{{ mul (regexFind "^[0-9]+" . | atoi) (regexMatch "[gG]" . | ternary 1024 1) }}
{{- end }}

{{- define "escrowmq.check.pod" }}
{{- if gt (include "escrowmq.name" . | len) 51 }}
The name {{ include "escrowmq.name" . }} has more than 51 characters, too many for the names derived from it. Choose a shorter release name.
{{- end }}
{{- with .Values }}
{{- if not .image.repository }}
image.repository is missing, and there is no public image. Push the image of ./mq package to your registry, and name it.
{{- end }}
{{- if and .image.tag .image.digest }}
image.tag and image.digest are both set, but only the digest would count. Remove one of them.
{{- end }}
{{- $limit := dig "limits" "memory" "" .resources }}
{{- $request := dig "requests" "memory" "" .resources | toString }}
{{- if not $limit }}
resources.limits.memory is missing, so the heap would be sized for the whole node. Set it, for example to 2Gi.
{{- else }}
{{- $limitMi := include "escrowmq.mebibytes" $limit | int }}
{{- if lt $limitMi 1024 }}
resources.limits.memory is {{ $limit }}, too little for the heap and the buffers outside it. Set at least 1Gi.
{{- end }}
{{- if and (regexMatch "^[0-9]+[MG]i$" $request) (gt (include "escrowmq.mebibytes" $request | int) $limitMi) }}
resources.requests.memory ({{ $request }}) exceeds the limit ({{ $limit }}). Set both to the same size.
{{- end }}
{{- if and .heap (gt (include "escrowmq.mebibytes" .heap | mul 2) $limitMi) }}
heap ({{ .heap }}) is more than half of resources.limits.memory ({{ $limit }}), and the server needs as much again outside the heap. Lower heap, or raise the limit.
{{- end }}
{{- end }}
{{- if regexMatch "-Xmx|MaxRAMPercentage|MaxHeapSize" (join " " .javaOptions) }}
javaOptions sets the heap size, which the chart checks against the memory limit. Set heap instead.
{{- end }}
{{- if and .affinity.podAntiAffinity (ne .podAntiAffinity "none") }}
affinity.podAntiAffinity would replace the rule of podAntiAffinity. Set podAntiAffinity to none, or remove your rule.
{{- end }}
{{- if or (eq (toString .podSecurityContext.runAsUser) "0") (eq (toString .podSecurityContext.runAsNonRoot) "false") }}
podSecurityContext asks for root, but the container always runs as another user. Remove runAsUser and runAsNonRoot.
{{- end }}
{{- $own := list "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/version" "app.kubernetes.io/managed-by" }}
{{- range keys .commonLabels | sortAlpha }}
{{- if has . (append $own "app.kubernetes.io/component") }}
commonLabels has {{ . }}, which the chart sets. Remove this label.
{{- end }}
{{- end }}
{{- $own = concat $own (keys .commonLabels) }}
{{- range $value, $labels := dict "podLabels" .podLabels "metrics.serviceMonitor.labels" .metrics.serviceMonitor.labels "metrics.prometheusRule.labels" .metrics.prometheusRule.labels }}
{{- range keys $labels | sortAlpha }}
{{- if has . $own }}
{{ $value }} has {{ . }}, which the chart or commonLabels sets. Remove this label.
{{- end }}
{{- end }}
{{- end }}
{{- if and .serviceAccountName .serviceAccountAnnotations }}
serviceAccountAnnotations apply only to the release's own ServiceAccount. Annotate {{ .serviceAccountName }} yourself, or remove serviceAccountName.
{{- end }}
{{- range .extraVolumes }}
{{- if regexMatch "^(data|tmp|settings|auth|tls|encryption|replication|database|web-identity|secret-[0-9]+|other-database-.+)$" .name }}
extraVolumes has {{ .name }}, which is the name of a volume of the chart. Choose another name.
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "escrowmq.check.network" }}
{{- $used := dict }}
{{- range (include "escrowmq.ports" . | fromYaml).ports }}
{{- if hasKey $used (toString .port) }}
Port {{ .port }} is needed for both {{ get $used (toString .port) }} and {{ .name }}. Change ports; broker, grpc and http need one port for each shard, and vip needs up to two more below broker.
{{- end }}
{{- $_ := set $used (toString .port) .name }}
{{- end }}
{{- with .Values.externalAccess }}
{{- if and .enabled (not .domain) }}
externalAccess.domain is missing, and clients connect to each server by its name. Set the DNS domain of the load balancers.
{{- else if and (not .enabled) (or .domain .admin .annotations .loadBalancerClass .loadBalancerSourceRanges) }}
externalAccess has values, but is not enabled. Set externalAccess.enabled, or remove the values.
{{- end }}
{{- end }}
{{- with .Values.networkPolicy }}
{{- if and .enabled (not .clients) }}
networkPolicy.clients is empty, so no application could connect. List their peers; "- podSelector: {}" is the whole namespace.
{{- else if and (not .enabled) (or .clients .operators .egress.enabled) }}
networkPolicy has values, but is not enabled. Set networkPolicy.enabled, or remove the values.
{{- end }}
{{- if and .egress.rules (not .egress.enabled) }}
networkPolicy.egress has rules, but is not enabled. Set networkPolicy.egress.enabled, or remove the rules.
{{- else if and .egress.enabled (not .egress.rules) (eq $.Values.mode "database") }}
networkPolicy.egress.rules is empty, so the servers could not reach the database. Add a rule for the database.
{{- else if and .egress.enabled (not .egress.rules) $.Values.externalAccess.enabled (ne $.Values.mode "single") }}
networkPolicy.egress.rules is empty, but the servers reach each other through the load balancers. Add a rule for their addresses.
{{- end }}
{{- if and .enabled $.Values.metrics.serviceMonitor.enabled (not .operators) }}
networkPolicy.operators is empty, so Prometheus could not read the metrics. Add the peer of Prometheus.
{{- end }}
{{- end }}
{{- end }}

{{/* Spells a setting or an environment variable so that all spellings that the server accepts are equal. */}}
{{- define "escrowmq.canonical" -}}
{{ regexReplaceAll "[^a-z0-9]" (lower .) "" }}
{{- end }}

{{- define "escrowmq.check.settings" }}
{{- $owned := list "escrowmq.advertised-address" "escrowmq.cluster.admin-address" "escrowmq.data-dir" "escrowmq.storage.raft.address" "server.address" "management.server.port" }}
{{- $owned = concat $owned (list "POD_NAME" "JDK_JAVA_OPTIONS" "MQ_USER" "MQ_SECRET") (include "escrowmq.settings" . | fromYaml | keys) }}
{{- if .Values.replication.zones }}{{ $owned = append $owned "escrowmq.cluster.zone" }}{{ end }}
{{- $taken := dict }}
{{- range $owned }}{{ $_ := set $taken (include "escrowmq.canonical" .) true }}{{ end }}
{{- $names := keys .Values.settings | sortAlpha }}
{{- range .Values.extraEnv }}{{ $names = append $names .name }}{{ end }}
{{- range $names }}
{{- $name := include "escrowmq.canonical" . }}
{{- if hasKey $taken $name }}
{{ . }} is determined by the chart, or given twice. Remove it from settings or extraEnv, and use the value that values.yaml has for it.
{{- else if regexMatch "^escrowmq(coapenabled|clustermorebrokernames|storageraftwitness)$" $name }}
{{ . }} needs ports or pods that the chart does not create. Remove it.
{{- end }}
{{- $_ := set $taken $name true }}
{{- end }}
{{- range $name, $value := .Values.settings }}
{{- if not (regexMatch "^(escrowmq|server|management|logging|spring)\\." $name) }}
settings has {{ $name }}, which has no valid prefix. Write the full name, such as escrowmq.{{ $name }}.
{{- else if and (regexMatch "(?i)(password|secret|token|api-?key|authorization)$" $name) (not (regexMatch "^\\$\\{[^}]+\\}$" (toString $value))) }}
settings has {{ $name }}, which would be readable in a ConfigMap. Set it to ${NAME}, and take NAME from a Secret in extraEnv.
{{- else if and (eq $name "escrowmq.storage.type") (eq $.Values.mode "single") (has (lower (toString $value)) (list "jdbc" "raft")) }}
escrowmq.storage.type is {{ $value }}, but the mode single has commitlog, rocksdb or a plug-in's engine. Remove the setting, and set mode.
{{- end }}
{{- end }}
{{- end }}

{{/* lookup finds nothing without a cluster, as in helm template. */}}
{{- define "escrowmq.check.upgrade" }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "escrowmq.name" .) }}
{{- $pods := dig "spec" "replicas" 0 $running | int }}
{{- $before := dig "metadata" "annotations" "escrowmq.io/layout" "" $running }}
{{- $replicas := include "escrowmq.replicas" . | int }}
{{- if and $pods $before (ne (regexFind "^mode=[a-z]+" $before) (print "mode=" .Values.mode)) }}
The servers run with {{ $before }}, which a rolling update cannot change to {{ include "escrowmq.layout" . }}. Keep the values, or see "Change the size" in docs/operating/kubernetes.md.
{{- else if and (eq .Values.mode "replicated") (lt $replicas $pods) }}
{{ $pods }} members run, and the pods that would stop may have a shard's majority. First run "cluster member delete" for each of them, and "kubectl scale statefulset {{ include "escrowmq.name" . }} --replicas={{ $replicas }}".
{{- else if and (eq .Values.mode "replicated") (gt $replicas $pods) (eq (mod $pods 2) 1) (eq (mod $replicas 2) 1) }}
{{ $pods }} members run, which would take a list of {{ $replicas }} for their own at their next start. Grow to an even number first, or see "Change the size" in docs/operating/kubernetes.md.
{{- end }}
{{- $settings := include "escrowmq.runningSettings" . | fromYaml }}
{{- $generatesKey := eq (include "escrowmq.secrets" . | fromYaml).encryption (include "escrowmq.generatedSecret" .) }}
{{- if and (gt $pods 1) $generatesKey (get $settings "escrowmq.security.enabled") (not (hasKey $settings "escrowmq.security.encryption-key-file")) }}
The running servers have no key, so they could not read the users that an updated server encrypts. Set encryption.existingSecret to a Secret with the line plaintext above a key, as in docs/operating/encryption.md#several-servers.
{{- end }}
{{- $shards := regexFind "shards=[0-9]+" $before | trimPrefix "shards=" | int | max (include "escrowmq.runningShards" . | int) }}
{{- if and $pods (lt (include "escrowmq.shards" . | int) $shards) }}
The servers run with {{ $shards }} shards, which cannot be removed. A lower value would close the ports of some. Set shards to at least {{ $shards }}.
{{- end }}
{{- end }}
