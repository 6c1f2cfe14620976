package io.escrowmq.server.overview;

import io.escrowmq.node.EscrowNode;
import io.escrowmq.node.RunningServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Samples the metrics of this server's brokers every two seconds, even while no console is open, so
 * that a newly opened console can chart the last ten minutes. Stops before the node does, so that
 * open event streams cannot delay shutdown. Thread-safe.
 */
@Component
public final class LiveMetricsSampler implements SmartLifecycle {

  private static final Logger log = LoggerFactory.getLogger(LiveMetricsSampler.class);

  private static final long SAMPLE_INTERVAL_MS = 2_000;
  private static final double NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * After the store's statistics were queried, the next query is postponed by this multiple of the
   * query's duration. Sampling thus takes about 2 % of the time of a slow store.
   */
  private static final long STORE_QUERY_BACKOFF_FACTOR = 50;

  private final NodeLifecycle lifecycle;
  private final TimeSource time;
  private final Map<String, BrokerSamples> brokers = new ConcurrentHashMap<>();
  private volatile @Nullable ScheduledExecutorService timer;

  LiveMetricsSampler(NodeLifecycle lifecycle, TimeSource time) {
    this.time = time;
    this.lifecycle = lifecycle;
  }

  private record StoreSample(@Nullable Long openTransactions, StorageUsage usage) {
    static final StoreSample UNKNOWN = new StoreSample(null, StorageUsage.UNKNOWN);
  }

  /** The sampling state of one broker. Only the timer thread accesses the mutable fields. */
  private static final class BrokerSamples {
    private final LivePointHistory history;
    private Flow.@Nullable Totals before;
    private long beforeNanos;
    private StoreSample stored = StoreSample.UNKNOWN;
    private long nextStoreQueryNanos;

    private BrokerSamples(TimeSource time) {
      history = new LivePointHistory(time);
      nextStoreQueryNanos = time.nanos();
    }
  }

  /**
   * Returns a broker's history of data points. Points are added as long as the broker runs on this
   * server.
   */
  public LivePointHistory of(String broker) {
    LivePointHistory history = samplesOf(broker).history;
    if (timer == null) {
      history.close(); // an event stream opened now would delay the shutdown
    }
    return history;
  }

  private BrokerSamples samplesOf(String broker) {
    return brokers.computeIfAbsent(broker, _ -> new BrokerSamples(time));
  }

  @Override
  public void start() {
    ScheduledExecutorService started =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("live-figures").factory());
    timer = started;
    var _ =
        started.scheduleAtFixedRate(
            this::sample, SAMPLE_INTERVAL_MS, SAMPLE_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void stop() {
    ScheduledExecutorService running = timer;
    if (running != null) {
      running.shutdownNow();
      timer = null;
    }
    brokers.values().forEach(brokerSamples -> brokerSamples.history.close());
  }

  @Override
  public boolean isRunning() {
    return timer != null;
  }

  private void sample() {
    try {
      RunningServer server = lifecycle.node().orElse(null);
      if (server == null) {
        return;
      }
      Set<String> localBrokers = new HashSet<>();
      for (BrokerServices broker : NodeLifecycle.brokers(server)) {
        localBrokers.add(broker.identity().name());
        sample(broker, server);
      }
      brokers.forEach((name, brokerSamples) -> {
        if (!localBrokers.contains(name)) {
          brokers.remove(name);
          brokerSamples.history.close();
        }
      });
    } catch (RuntimeException e) { // top of the thread: the next sample may succeed
      log.warn("failed to sample the live metrics", e);
    }
  }

  private void sample(BrokerServices broker, RunningServer server) {
    Flow.Totals now = broker.operations().traffic().totals().orElse(null);
    if (now == null) {
      return;
    }
    BrokerSamples brokerSamples = samplesOf(broker.identity().name());
    long nanos = time.nanos();
    if (nanos - brokerSamples.nextStoreQueryNanos >= 0) {
      brokerSamples.stored = stored(broker, server);
      brokerSamples.nextStoreQueryNanos =
          time.nanos() + (time.nanos() - nanos) * STORE_QUERY_BACKOFF_FACTOR;
    }
    Flow.Totals before = brokerSamples.before;
    if (before != null) {
      double seconds = (nanos - brokerSamples.beforeNanos) / NANOS;
      brokerSamples.history.add(
          new LivePoint(
              Instant.ofEpochMilli(time.nowMs()),
              (now.sent() - before.sent()) / seconds,
              (now.pulled() - before.pulled()) / seconds,
              LatencyPercentile.ms(before.acknowledged(), now.acknowledged(), 0.5),
              LatencyPercentile.ms(before.acknowledged(), now.acknowledged(), 0.99),
              brokerSamples.stored.openTransactions(),
              orNull(brokerSamples.stored.usage().usedBytes()),
              orNull(brokerSamples.stored.usage().freeBytes())));
    }
    brokerSamples.before = now;
    brokerSamples.beforeNanos = nanos;
  }

  /**
   * Queries the number of open transactions and the disk usage. In a cluster, omits the disk usage,
   * which belongs to the shared store and not to one broker.
   */
  private static StoreSample stored(BrokerServices broker, RunningServer server) {
    try {
      return new StoreSample(
          broker.operations().statistics().get(BrokerStatistics.TRANSACTIONS_OPEN),
          server instanceof EscrowNode node ? node.storageUsage() : StorageUsage.UNKNOWN);
    } catch (BrokerException | StorageException e) {
      log.debug("the store's statistics are unavailable", e);
      return StoreSample.UNKNOWN;
    }
  }

  private static @Nullable Long orNull(OptionalLong value) {
    return value.isPresent() ? value.getAsLong() : null;
  }
}
