package io.escrowmq.spring.boot;

import io.escrowmq.spring.OutboxSettings.WithoutTransaction;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.util.unit.DataSize;

/**
 * The settings for sends.
 *
 * @param compressBatches whether the bodies in a record batch are compressed with zlib
 * @param maxBodySize the largest body that a send accepts; null for the default
 * @param withoutTransaction what a send does on a thread that has no transaction; null for the
 *     default
 */
@ConfigurationProperties("escrowmq.client.send")
public record EscrowSendProperties(
    boolean compressBatches,
    @Nullable DataSize maxBodySize,
    @Nullable WithoutTransaction withoutTransaction) {

  Optional<Integer> maxBodyBytes() {
    return Optional.ofNullable(maxBodySize)
        .map(size -> (int) Math.min(size.toBytes(), Integer.MAX_VALUE));
  }
}
