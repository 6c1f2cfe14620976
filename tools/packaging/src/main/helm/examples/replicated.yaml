# Three servers that replicate, on three nodes.
mode: replicated
image:
  repository: registry.example/escrowmq
auth:
  existingSecret: escrowmq-admin
tls:
  existingSecret: escrowmq-tls
encryption:
  existingSecret: escrowmq-encryption
replication:
  existingSecret: escrowmq-members
persistence:
  size: 50Gi
