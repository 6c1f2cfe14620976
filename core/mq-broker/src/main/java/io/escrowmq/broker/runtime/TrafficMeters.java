package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.HeapScaling;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The traffic meters of all topics and groups. A meter that has been idle for a day is removed.
 * Once there are {@link #MAX_METERS} meters, traffic that would need a new meter counts only
 * towards the totals. Thread-safe.
 */
public final class TrafficMeters implements Flow {

  /** The maximum number of meters. Each takes about 1 KB. */
  public static final int MAX_METERS = (int) Math.max(20_000, HeapScaling.scale(50_000));

  final TrafficMeter allSent;
  final TrafficMeter allPulled;

  private final TimeSource time;
  private final AckLatencyHistogram acknowledged;
  private final Map<Meter, TrafficMeter> meters = new ConcurrentHashMap<>();
  private long tick;

  public TrafficMeters(TimeSource time, Optional<StallLog> engineStalls) {
    this.time = time;
    this.allSent = new TrafficMeter(time.nanos());
    this.allPulled = new TrafficMeter(time.nanos());
    this.acknowledged = new AckLatencyHistogram(time, engineStalls);
  }

  public AckLatencyHistogram acknowledged() {
    return acknowledged;
  }

  public void sent(String topic, long messages, long bytes) {
    allSent.add(messages, bytes);
    count(new Meter(Kind.SENT, topic, ""), messages, bytes);
  }

  /** Returns the bytes that have been sent to all topics since the start. */
  public long sentBytes() {
    return allSent.bytes.sum();
  }

  public void pulled(String topic, String group, long messages, long bytes) {
    allPulled.add(messages, bytes);
    count(new Meter(Kind.PULLED, topic, group), messages, bytes);
  }

  public void sentBack(String topic, String group, long bytes) {
    count(new Meter(Kind.GIVEN_BACK, topic, group), 1, bytes);
  }

  private void count(Meter meterKey, long messages, long bytes) {
    TrafficMeter meter = meters.get(meterKey);
    if (meter == null) {
      meter = createMeter(meterKey);
    }
    if (meter != null) {
      meter.add(messages, bytes);
    }
  }

  private @Nullable TrafficMeter createMeter(Meter meterKey) {
    return meters.size() >= MAX_METERS
        ? null
        : meters.computeIfAbsent(meterKey, _ -> new TrafficMeter(time.nanos()));
  }

  /** Samples all meters. Must be called every {@link CounterRates#SAMPLE_MS}. */
  public synchronized void sample() {
    tick++;
    long nowNanos = time.nanos();
    allSent.sample(tick, nowNanos);
    allPulled.sample(tick, nowNanos);
    meters.values().forEach(meter -> meter.sample(tick, nowNanos));
    meters.values().removeIf(meter -> meter.volume(nowNanos).day().messages() == 0);
  }

  @Override
  public Map<Meter, Long> counts() {
    Map<Meter, Long> counts = HashMap.newHashMap(meters.size());
    meters.forEach((key, meter) -> counts.put(key, meter.messages()));
    return counts;
  }

  @Override
  public Optional<Totals> totals() {
    return Optional.of(
        new Totals(allSent.messages.sum(), allPulled.messages.sum(), acknowledged.snapshot()));
  }

  @Override
  public Optional<Volume> of(Kind kind, String topic, String consumerGroup) {
    TrafficMeter meter = meters.get(new Meter(kind, topic, consumerGroup));
    return meter == null ? Optional.empty() : Optional.of(meter.volume(time.nanos()));
  }

  @Override
  public Optional<Volume> ofBroker(Kind kind) {
    return switch (kind) {
      case SENT -> Optional.of(allSent.volume(time.nanos()));
      case PULLED -> Optional.of(allPulled.volume(time.nanos()));
      case GIVEN_BACK -> Optional.empty();
    };
  }
}
