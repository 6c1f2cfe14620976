package io.escrowmq.spring.boot;

import io.escrowmq.spring.OutboxSettings.WithoutTransaction;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.ConstructorBinding;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The settings for sends.
 *
 * @param compressBatches whether the bodies in a record batch are compressed with zlib
 * @param maxBodySize the largest body that a send accepts; null for the default
 * @param withoutTransaction what a send does on a thread that has no transaction
 */
@ConfigurationProperties("escrowmq.client.send")
public record EscrowSendProperties(
    boolean compressBatches,
    @Nullable DataSize maxBodySize,
    @DefaultValue("direct") WithoutTransaction withoutTransaction) {

  @ConstructorBinding
  public EscrowSendProperties {}

  /** Creates settings with {@link WithoutTransaction#DIRECT}. */
  public EscrowSendProperties(boolean compressBatches, @Nullable DataSize maxBodySize) {
    this(compressBatches, maxBodySize, WithoutTransaction.DIRECT);
  }

  /** Creates settings with the default limit for bodies. */
  public EscrowSendProperties(boolean compressBatches) {
    this(compressBatches, null);
  }

  Optional<Integer> maxBodyBytes() {
    return Optional.ofNullable(maxBodySize)
        .map(size -> (int) Math.min(size.toBytes(), Integer.MAX_VALUE));
  }
}
