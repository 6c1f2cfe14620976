/** The light client against real servers: ours, and in campaigns Apache RocketMQ. */
package io.escrowmq.crash.light;
