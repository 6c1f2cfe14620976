package io.escrowmq.server;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;
import javax.management.ListenerNotFoundException;
import javax.management.NotificationEmitter;
import javax.management.NotificationListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * Reports whether the heap has enough free space. Usage is measured after garbage collection,
 * because a healthy heap is also full before a collection. Logs one warning when usage crosses the
 * threshold. Thread-safe.
 */
final class HeapHealthIndicator implements HealthIndicator, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(HeapHealthIndicator.class);
  private static final int PERCENT = 100;
  private static final String REMEDY =
      "Give the server more memory (-Xmx), or check /actuator/prometheus for metrics that"
          + " grow.";

  private final int maxPercent;
  private final NotificationListener listener;

  HeapHealthIndicator(int maxPercent) {
    this.maxPercent = maxPercent;
    this.listener = (event, handback) -> LOG.warn("{} {}", reason(), REMEDY);
    for (MemoryPoolMXBean pool : pools()) {
      pool.setCollectionUsageThreshold(limit(pool));
    }
    emitter().addNotificationListener(listener, null, null);
  }

  @Override
  public Health health() {
    // Compare the usage directly, because the pool's own threshold flag does not change until the
    // next collection, even if the limit has changed.
    boolean exceeded =
        pools().stream().anyMatch(pool -> pool.getCollectionUsage().getUsed() >= limit(pool));
    return exceeded
        ? Health.down().withDetail("reason", reason()).withDetail("remedy", REMEDY).build()
        : Health.up().build();
  }

  @Override
  public void close() throws ListenerNotFoundException {
    emitter().removeNotificationListener(listener);
  }

  private String reason() {
    return ("the server is short of memory: more than %s %% of its %s MiB heap is still in use"
            + " after garbage collection.")
        .formatted(maxPercent, Runtime.getRuntime().maxMemory() >> 20);
  }

  private long limit(MemoryPoolMXBean pool) {
    return Math.max(1, pool.getUsage().getMax() / PERCENT * maxPercent);
  }

  /**
   * Returns the heap pools that hold long-lived objects (the old generation). The usual garbage
   * collectors have one such pool.
   */
  private static List<MemoryPoolMXBean> pools() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .filter(
            pool -> pool.isUsageThresholdSupported() && pool.isCollectionUsageThresholdSupported())
        .filter(pool -> pool.getUsage().getMax() > 0)
        .toList();
  }

  private static NotificationEmitter emitter() {
    return (NotificationEmitter) ManagementFactory.getMemoryMXBean();
  }
}
