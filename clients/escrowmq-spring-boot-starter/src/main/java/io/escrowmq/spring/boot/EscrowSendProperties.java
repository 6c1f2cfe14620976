package io.escrowmq.spring.boot;

import io.escrowmq.spring.OutboxSettings.WithoutTransaction;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The settings for sends.
 *
 * @param compressBatches whether the bodies in a record batch are compressed with zlib
 * @param withoutTransaction what a send does on a thread that has no transaction; null for the
 *     default
 */
@ConfigurationProperties("escrowmq.client.send")
public record EscrowSendProperties(
    boolean compressBatches, @Nullable WithoutTransaction withoutTransaction) {}
