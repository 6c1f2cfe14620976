package io.escrowmq.broker.quotas;

import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.quotas.QuotaUsage;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rate quotas of all users, or of all topics, in one direction. Thread-safe. */
final class RateQuotas {

  /**
   * The time after which an idle user or topic is forgotten. A default quota applies to any number
   * of entities, so idle entities must not stay in memory.
   */
  private static final Duration IDLE_TIME = Duration.ofMinutes(10);

  private final QuotaEntity.Type type;
  private final QuotaKind messageKind;
  private final QuotaKind byteKind;
  private final TimeSource time;
  private final Predicate<String> inheritsDefault;
  private final Map<String, RateQuota> active = new ConcurrentHashMap<>();

  /** Null if no entity has a limit; a request then costs only the read of this field. */
  private volatile @Nullable Map<String, QuotaLimits> configured;

  RateQuotas(
      QuotaEntity.Type type,
      QuotaKind messageKind,
      QuotaKind byteKind,
      TimeSource time,
      Predicate<String> inheritsDefault) {
    this.type = type;
    this.messageKind = messageKind;
    this.byteKind = byteKind;
    this.time = time;
    this.inheritsDefault = inheritsDefault;
  }

  /** Returns the quota of a user or topic, or null if the entity is unlimited. */
  @Nullable RateQuota find(String name) {
    Map<String, QuotaLimits> limits = configured;
    if (limits == null || name.isEmpty()) {
      return null;
    }
    RateQuota quota = active.get(name);
    return quota != null || !isLimited(limitsOf(name, limits)) ? quota : activate(name);
  }

  private synchronized @Nullable RateQuota activate(String name) {
    QuotaLimits limits = limitsOf(name, configured);
    if (!isLimited(limits)) {
      return null;
    }
    RateQuota quota = active.get(name);
    if (quota == null) {
      quota = new RateQuota(new QuotaEntity(type, name), messageKind, byteKind, time);
      quota.setLimits(limits);
      active.put(name, quota);
    }
    return quota;
  }

  private QuotaLimits limitsOf(String name, @Nullable Map<String, QuotaLimits> all) {
    if (all == null) {
      return QuotaLimits.NONE;
    }
    QuotaLimits own = all.get(name);
    if (own != null) {
      return own;
    }
    QuotaLimits defaults = all.get("");
    return defaults != null && inheritsDefault.test(name) ? defaults : QuotaLimits.NONE;
  }

  private boolean isLimited(QuotaLimits limits) {
    return limits.of(messageKind) != QuotaLimits.UNLIMITED
        || limits.of(byteKind) != QuotaLimits.UNLIMITED;
  }

  /** Replaces the configured limits, and updates the quotas that are currently in use. */
  synchronized void configure(Map<QuotaEntity, QuotaLimits> quotas) {
    QuotaLimits defaults = quotas.getOrDefault(QuotaEntity.defaultOf(type), QuotaLimits.NONE);
    Map<String, QuotaLimits> byName = new HashMap<>();
    quotas.forEach((entity, limits) -> {
      if (entity.type() == type) {
        byName.put(entity.name(), limits.withDefaults(defaults));
      }
    });
    configured = byName.values().stream().anyMatch(this::isLimited) ? byName : null;
    active.forEach((name, quota) -> quota.setLimits(limitsOf(name, byName)));
    active.keySet().removeIf(name -> !isLimited(limitsOf(name, byName)));
  }

  void sample() {
    active.values().removeIf(quota -> quota.sampleAndCheckIdle(IDLE_TIME));
  }

  Stream<QuotaUsage> usage() {
    return active.values().stream().flatMap(quota -> quota.usage().stream());
  }
}
