package io.escrowmq.spring.boot;

import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The settings for sends outside transactions.
 *
 * @param compressBatches whether the bodies in a record batch are compressed with zlib
 */
@ConfigurationProperties("escrowmq.client.send")
public record EscrowSendProperties(boolean compressBatches) {}
