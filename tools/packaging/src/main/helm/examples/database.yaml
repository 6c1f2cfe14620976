# Two stateless servers on a database.
mode: database
replicas: 2
shards: 4
image:
  repository: registry.example/escrowmq
tls:
  existingSecret: escrowmq-tls
database:
  url: jdbc:postgresql://db:5432/bank?currentSchema=mq&sslrootcert=/etc/escrowmq/secrets/database-ca/ca.crt
  username: escrowmq
  existingSecret: escrowmq-database
extraSecrets: [database-ca]
