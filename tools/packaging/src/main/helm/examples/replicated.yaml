# Three servers that replicate, on three nodes.
mode: replicated
image:
  repository: registry.example/escrowmq
tls:
  existingSecret: escrowmq-tls
replication:
  existingSecret: escrowmq-members
persistence:
  size: 50Gi
