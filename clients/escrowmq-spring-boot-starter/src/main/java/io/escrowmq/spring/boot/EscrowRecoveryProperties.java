package io.escrowmq.spring.boot;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings for repairs after a restore.
 *
 * @param keepSent How long the outbox relay keeps sent messages, to send them again if a broker
 *     loses them. Default: 24 hours.
 * @param checkpoints Whether listeners and saga steps store checkpoints, to read messages again if
 *     the database loses their effects. False for Apache RocketMQ's servers, which store none.
 */
@ConfigurationProperties("escrowmq.client.recovery")
public record EscrowRecoveryProperties(
    @Nullable Duration keepSent, @DefaultValue("true") boolean checkpoints) {}
