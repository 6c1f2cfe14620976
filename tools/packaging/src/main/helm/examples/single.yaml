# One server with a volume.
mode: single
image:
  repository: registry.example/escrowmq
auth:
  existingSecret: escrowmq-admin
tls:
  existingSecret: escrowmq-tls
encryption:
  existingSecret: escrowmq-encryption
persistence:
  size: 50Gi
