package io.escrowmq.spring.boot;

import io.escrowmq.spring.OutboxSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.ConstructorBinding;

/**
 * The commit settings of an application.
 *
 * @param patience the {@link #timeout()}
 */
@ConfigurationProperties("escrowmq.client.commit")
public record EscrowCommitProperties(Duration patience) {

  /**
   * Binds the setting {@code timeout} and its deprecated name {@code patience}.
   *
   * @throws IllegalArgumentException if both are set to different values
   */
  @ConstructorBinding
  public EscrowCommitProperties(@Nullable Duration timeout, @Nullable Duration patience) {
    this(effective(timeout, patience));
  }

  /**
   * Returns how long a committing transaction waits, while holding its locks, for an unresponsive
   * server before it rolls back.
   */
  public Duration timeout() {
    return patience;
  }

  /**
   * @deprecated Use {@link #timeout()}.
   */
  @Deprecated
  @Override
  public Duration patience() {
    return patience;
  }

  private static Duration effective(@Nullable Duration timeout, @Nullable Duration patience) {
    if (timeout == null) {
      return patience == null ? OutboxSettings.DEFAULT_COMMIT_TIMEOUT : patience;
    }
    if (patience != null && !patience.equals(timeout)) {
      throw new IllegalArgumentException(
          "escrowmq.client.commit.timeout is "
              + timeout
              + ", but its deprecated name escrowmq.client.commit.patience is "
              + patience
              + ". Remove commit.patience.");
    }
    return timeout;
  }
}
