package io.escrowmq.spi.protocol.quotas;

import io.escrowmq.spi.storage.Internal;
import java.util.Locale;

/** A quantity that a quota limits. "In" is sent to the broker; "out" is delivered to consumers. */
@Internal
public enum QuotaKind {
  MESSAGES_IN("messages per second in"),
  BYTES_IN("bytes per second in"),
  MESSAGES_OUT("messages per second out"),
  BYTES_OUT("bytes per second out"),
  /** Only for users, because a connection does not belong to a topic. */
  CONNECTIONS("connections");

  private final String unit;

  QuotaKind(String unit) {
    this.unit = unit;
  }

  /** Returns the unit for error messages, such as "bytes per second in". */
  public String unit() {
    return unit;
  }

  /** Returns the name in options, metrics and audit records, such as {@code messages-in}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
