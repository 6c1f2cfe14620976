# One server with a volume.
mode: single
image:
  repository: registry.example/escrowmq
tls:
  existingSecret: escrowmq-tls
persistence:
  size: 50Gi
