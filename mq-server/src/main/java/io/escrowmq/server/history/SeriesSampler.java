package io.escrowmq.server.history;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.history.SeriesName;
import io.escrowmq.broker.history.SeriesValues;
import io.escrowmq.broker.operating.QueueStatus;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.overview.LatencyPercentile;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Records the changes of one broker's counters, and its lag. Adds no work to sends and deliveries.
 * Blocks; not thread-safe.
 */
final class SeriesSampler {

  private static final double MINUTE_MS = 60_000;
  private static final double US_PER_MS = 1_000;

  private final BrokerServices broker;
  private final TimeSource time;
  private final long intervalMs;
  private final DeadLetterSampler deadLetters;
  private Map<Flow.Meter, Long> countsBefore = Map.of();
  private Flow.Totals totalsBefore;
  private long beforeNanos;

  /** The values of one series while a sample is assembled. */
  private static final class Tally {
    long in;
    long out;
    long deadLetters;
    long lag;
    long p50Us;
    long p99Us;

    SeriesValues values(long observedMs) {
      return new SeriesValues(
          in,
          out,
          deadLetters,
          Math.round(in * MINUTE_MS / observedMs),
          Math.round(out * MINUTE_MS / observedMs),
          lag,
          p50Us,
          p99Us);
    }
  }

  /** Creates a sampler whose first sample covers the time since the broker started. */
  SeriesSampler(BrokerServices broker, TimeSource time, long intervalMs) {
    this.broker = broker;
    this.time = time;
    this.intervalMs = intervalMs;
    this.deadLetters = new DeadLetterSampler(broker);
    Flow.Times buckets = broker.operations().traffic().totals().orElseThrow().acknowledged();
    this.totalsBefore =
        new Flow.Totals(
            0,
            0,
            new Flow.Times(
                buckets.upperBoundsUs(), Collections.nCopies(buckets.counts().size(), 0L), 0));
    long upMs = Math.max(0, time.nowMs() - broker.operations().startedAtMs());
    this.beforeNanos = time.nanos() - TimeUnit.MILLISECONDS.toNanos(upMs);
  }

  /**
   * Records the period since the previous sample, unless that period is too short for a meaningful
   * rate.
   */
  void sample() {
    long middleMs = time.nowMs() - intervalMs / 2;
    long nanos = time.nanos();
    long observedMs = TimeUnit.NANOSECONDS.toMillis(nanos - beforeNanos);
    if (observedMs < intervalMs / 2) {
      return;
    }
    Flow.Totals totals = broker.operations().traffic().totals().orElseThrow();
    Map<Flow.Meter, Long> counts = broker.operations().traffic().counts();

    Map<SeriesName, Tally> tallies = new HashMap<>();
    Function<SeriesName, Tally> tally = name -> tallies.computeIfAbsent(name, _ -> new Tally());
    addTotals(totals, tally.apply(SeriesName.BROKER));
    addTraffic(counts, tally);
    addLag(tally);
    deadLetters.sample().forEach((name, count) -> tally.apply(name).deadLetters = count);
    Map<SeriesName, SeriesValues> values = HashMap.newHashMap(tallies.size());
    tallies.forEach((name, it) -> values.put(name, it.values(observedMs)));
    values.values().removeIf(SeriesValues.ZERO::equals);

    totalsBefore = totals;
    countsBefore = counts;
    beforeNanos = nanos;
    BrokerAdmin.of(broker).history().record(middleMs, observedMs, values);
  }

  private void addTotals(Flow.Totals totals, Tally total) {
    total.in = totals.sent() - totalsBefore.sent();
    total.out = totals.pulled() - totalsBefore.pulled();
    total.p50Us = latencyUs(totals, 0.5);
    total.p99Us = latencyUs(totals, 0.99);
  }

  private long latencyUs(Flow.Totals totals, double quantile) {
    Double ms = LatencyPercentile.ms(totalsBefore.acknowledged(), totals.acknowledged(), quantile);
    return ms == null ? 0 : Math.round(ms * US_PER_MS);
  }

  private void addTraffic(Map<Flow.Meter, Long> counts, Function<SeriesName, Tally> tally) {
    counts.forEach((meter, count) -> {
      long before = countsBefore.getOrDefault(meter, 0L);
      long added = count < before ? count : count - before;
      switch (meter.kind()) {
        case SENT -> tally.apply(SeriesName.topic(meter.topic())).in += added;
        case PULLED -> {
          tally.apply(SeriesName.topic(meter.topic())).out += added;
          tally.apply(SeriesName.group(meter.consumerGroup())).out += added;
        }
        case GIVEN_BACK -> {}
      }
    });
  }

  /** Adds the lag, and credits each group with the incoming messages of its topics. */
  private void addLag(Function<SeriesName, Tally> tally) {
    GroupLags lags = GroupLags.ofAll(broker);
    for (String name : GroupLags.names(broker)) {
      Map<String, Long> byTopic = new HashMap<>();
      for (QueueStatus queue : lags.status(name).queues()) {
        byTopic.merge(queue.queue().topic(), queue.lag(), Long::sum);
      }
      Tally group = tally.apply(SeriesName.group(name));
      byTopic.forEach((topicName, lag) -> {
        Tally topic = tally.apply(SeriesName.topic(topicName));
        topic.lag = Math.max(topic.lag, lag);
        group.in += topic.in;
      });
      group.lag = lags.lag(name);
      tally.apply(SeriesName.BROKER).lag += group.lag;
    }
  }
}
