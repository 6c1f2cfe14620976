# Two stateless servers on a database.
mode: database
replicas: 2
shards: 4
image:
  repository: registry.example/escrowmq
auth:
  existingSecret: escrowmq-admin
tls:
  existingSecret: escrowmq-tls
database:
  url: jdbc:postgresql://db:5432/bank?currentSchema=mq
  username: escrowmq
  existingSecret: escrowmq-database
