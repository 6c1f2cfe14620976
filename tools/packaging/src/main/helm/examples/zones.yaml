# Six servers in three zones. Each of the twelve shards has one replica in every zone.
mode: replicated
replicas: 6
shards: 12
image:
  repository: registry.example/escrowmq
tls:
  existingSecret: escrowmq-tls
replication:
  existingSecret: escrowmq-members
  zones: true
resources:
  requests:
    cpu: "2"
    memory: 4Gi
  limits:
    memory: 4Gi
persistence:
  size: 50Gi
