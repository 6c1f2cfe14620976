package io.escrowmq.spring.boot;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings for repairs after a restore.
 *
 * @param keepSent How long the outbox relay keeps sent messages, to send them again if a broker
 *     loses them. 0 keeps none.
 * @param checkpoints Whether listeners and saga steps store checkpoints, to read messages again if
 *     the database loses their effects.
 */
@ConfigurationProperties("escrowmq.client.recovery")
public record EscrowRecoveryProperties(
    @Nullable Duration keepSent, @DefaultValue("false") boolean checkpoints) {

  /** Accepts zero for no kept messages, so that a setting can override the default of a version. */
  public EscrowRecoveryProperties {
    keepSent = Duration.ZERO.equals(keepSent) ? null : keepSent;
  }
}
