package io.escrowmq.server.history;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.history.MetricHistory;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.overview.OverviewService;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.server.settings.HistorySettings;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.storage.TimeSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Records the history of this server's brokers, at multiples of the sample interval on the wall
 * clock. Stops before the node does.
 */
@Component
final class HistoryRecorder implements SmartLifecycle {

  private static final Logger log = LoggerFactory.getLogger(HistoryRecorder.class);

  private final NodeLifecycle lifecycle;
  private final OverviewService overviews;
  private final HistorySettings settings;
  private final TimeSource time;
  private volatile @Nullable ScheduledExecutorService timer;

  HistoryRecorder(
      NodeLifecycle lifecycle,
      OverviewService overviews,
      EscrowSettings settings,
      TimeSource time) {
    this.lifecycle = lifecycle;
    this.overviews = overviews;
    this.settings = settings.history();
    this.time = time;
  }

  @Override
  public synchronized void start() {
    if (settings.enabled()) {
      ScheduledThreadPoolExecutor started =
          new ScheduledThreadPoolExecutor(
              2, Thread.ofPlatform().daemon().name("history").factory());
      started.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
      timer = started;
      // Each loop has a thread, so that a slow inspection causes no gap in the series.
      scheduleNext(
          new SamplingLoop(
              "metrics",
              broker ->
                  new SeriesSampler(broker, time, settings.sampleInterval().toMillis())::sample));
      scheduleNext(new SamplingLoop("findings", broker -> findingSampler(broker)::sample));
    }
  }

  @Override
  public synchronized void stop() {
    ScheduledExecutorService running = timer;
    timer = null;
    if (running != null) {
      running.shutdown(); // An interrupt during a read could close the store's file channel.
    }
  }

  @Override
  public boolean isRunning() {
    return timer != null;
  }

  private synchronized void scheduleNext(SamplingLoop loop) {
    ScheduledExecutorService running = timer;
    if (running != null) {
      long intervalMs = settings.sampleInterval().toMillis();
      long delayMs = intervalMs - Math.floorMod(time.nowMs(), intervalMs);
      // A very short sample would turn a few messages into a high peak rate.
      var _ =
          running.schedule(
              loop,
              delayMs < intervalMs / 2 ? delayMs + intervalMs : delayMs,
              TimeUnit.MILLISECONDS);
    }
  }

  private FindingSampler findingSampler(BrokerServices broker) {
    return new FindingSampler(
        BrokerAdmin.of(broker).history(),
        () -> overviews.inspect(broker, Optional.empty()).findings(),
        () -> lifecycle.require().health(),
        time);
  }

  /** Runs one kind of sampler for each broker. Runs of a loop never overlap. */
  private final class SamplingLoop implements Runnable {

    private final String kind;
    private final Function<BrokerServices, Runnable> samplerFactory;
    private final Set<String> failing = new HashSet<>();

    /**
     * A broker that restarts has a new history object, and needs a new sampler for its new
     * counters.
     */
    private final Map<MetricHistory, Runnable> samplers = new HashMap<>();

    SamplingLoop(String kind, Function<BrokerServices, Runnable> samplerFactory) {
      this.kind = kind;
      this.samplerFactory = samplerFactory;
    }

    @Override
    public void run() {
      attempt(kind, this::sampleBrokers);
      scheduleNext(this);
    }

    private void sampleBrokers() {
      List<BrokerServices> brokers = lifecycle.node().map(NodeLifecycle::brokers).orElse(List.of());
      samplers
          .keySet()
          .retainAll(brokers.stream().map(it -> BrokerAdmin.of(it).history()).toList());
      for (BrokerServices broker : brokers) {
        attempt(
            kind + " of broker " + broker.identity().name(),
            samplers.computeIfAbsent(
                BrokerAdmin.of(broker).history(), _ -> samplerFactory.apply(broker)));
      }
    }

    private void attempt(String subject, Runnable step) {
      try {
        step.run();
        if (failing.remove(subject)) {
          log.info("recording {} succeeded again", subject);
        }
      } catch (RuntimeException e) { // top of the thread: the next sample may succeed
        if (isRunning() && failing.add(subject)) {
          BrokerExceptions.logRetry(log, "recording " + subject, e);
        }
      }
    }
  }
}
