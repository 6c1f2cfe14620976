/** Tests the light client against real servers: EscrowMQ, and in campaigns Apache RocketMQ. */
package io.escrowmq.crash.light;
