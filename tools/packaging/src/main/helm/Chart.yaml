apiVersion: v2
name: escrowmq
description: EscrowMQ as one server, as servers that replicate, or as stateless brokers on a database
type: application
# ./mq package sets both versions.
version: 0.0.0
appVersion: "0.0.0"
kubeVersion: ">=1.25.0-0"
keywords: [messaging, transactions, rocketmq, mqtt]
