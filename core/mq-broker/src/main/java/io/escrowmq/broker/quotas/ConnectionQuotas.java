package io.escrowmq.broker.quotas;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.quotas.QuotaUsage;
import io.escrowmq.spi.storage.Registration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Enforces each user's limit on connections. Also counts the connections of users without a limit,
 * because a limit may be set later. Thread-safe.
 */
final class ConnectionQuotas {

  private final Map<String, Count> byUser = new HashMap<>();
  private Map<QuotaEntity, QuotaLimits> configured = Map.of();

  private static final class Count {
    long open;
    long refused;
  }

  synchronized void configure(Map<QuotaEntity, QuotaLimits> quotas) {
    configured = quotas;
  }

  synchronized Registration connect(String user) {
    long limit = limitOf(user);
    Count count = byUser.computeIfAbsent(user, _ -> new Count());
    if (limit != QuotaLimits.UNLIMITED && count.open >= limit) {
      count.refused++;
      throw new BrokerException(
          ErrorCode.THROTTLED,
          "user %s has reached its quota of %s connections; the request had no effect"
              .formatted(user, limit),
          "Close another connection of the user, or raise the limit with './mq quota set'.");
    }
    count.open++;
    AtomicBoolean closed = new AtomicBoolean();
    return () -> {
      if (!closed.getAndSet(true)) {
        disconnect(user, count);
      }
    };
  }

  private synchronized void disconnect(String user, Count count) {
    count.open--;
    if (count.open == 0) {
      byUser.remove(user);
    }
  }

  private long limitOf(String user) {
    Long own =
        configured
            .getOrDefault(QuotaEntity.user(user), QuotaLimits.NONE)
            .values()
            .get(QuotaKind.CONNECTIONS);
    return own != null
        ? own
        : configured
            .getOrDefault(QuotaEntity.defaultOf(QuotaEntity.Type.USER), QuotaLimits.NONE)
            .of(QuotaKind.CONNECTIONS);
  }

  synchronized List<QuotaUsage> usage() {
    List<QuotaUsage> usage = new ArrayList<>();
    if (!configured.isEmpty()) {
      byUser.forEach((user, count) -> {
        long limit = limitOf(user);
        if (limit != QuotaLimits.UNLIMITED) {
          usage.add(
              new QuotaUsage(
                  QuotaEntity.user(user),
                  QuotaKind.CONNECTIONS,
                  limit,
                  count.open,
                  0,
                  0,
                  count.refused));
        }
      });
    }
    return usage;
  }
}
