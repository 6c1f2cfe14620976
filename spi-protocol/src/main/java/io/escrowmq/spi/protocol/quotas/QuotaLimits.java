package io.escrowmq.spi.protocol.quotas;

import io.escrowmq.spi.storage.Internal;
import java.util.HashMap;
import java.util.Map;

/**
 * The limits of one user or topic. A kind that is absent is inherited from the default.
 *
 * @param values each from 1 to {@link #MAX_VALUE}, or {@link #UNLIMITED}
 */
@Internal
public record QuotaLimits(Map<QuotaKind, Long> values) {

  /** Exempts an entity from the default's limit. */
  public static final long UNLIMITED = -1;

  /** The highest limit. */
  public static final long MAX_VALUE = 1_000_000_000_000L;

  /** No limits. */
  public static final QuotaLimits NONE = new QuotaLimits(Map.of());

  public QuotaLimits {
    values = Map.copyOf(values);
  }

  /** Returns the limit, or {@link #UNLIMITED} if there is none. */
  public long of(QuotaKind kind) {
    return values.getOrDefault(kind, UNLIMITED);
  }

  /** Returns the limits in force: these and the inherited ones, without the unlimited kinds. */
  public QuotaLimits withDefaults(QuotaLimits defaults) {
    Map<QuotaKind, Long> merged = new HashMap<>(defaults.values);
    merged.putAll(values);
    merged.values().removeIf(value -> value == UNLIMITED);
    return new QuotaLimits(merged);
  }

  /** Whether no kind has a value. */
  public boolean isEmpty() {
    return values.isEmpty();
  }
}
