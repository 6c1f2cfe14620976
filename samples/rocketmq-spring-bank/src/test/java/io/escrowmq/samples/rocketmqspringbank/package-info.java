/** Tests rocketmq-spring and EscrowMQ's starter side by side, against a running server. */
package io.escrowmq.samples.rocketmqspringbank;
