package io.escrowmq.broker.members;

import io.escrowmq.spi.protocol.readers.PermitRequest.Paused;
import io.escrowmq.spi.protocol.readers.PermitRequest.Step;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Lets the paused instances of a listener probe their dependency in turn, and tells all of them of
 * its recovery. The instances repeat their reports, which rebuild this state after a restart.
 * Thread-safe; never blocks.
 */
public final class OutageTracker {

  /** An outage ends this long after its last report. */
  private static final long REPORT_TIMEOUT_MS = 5_000;

  /** An instance that has died delays the next probe by at most this time. */
  private static final long TURN_TIMEOUT_MS = 600;

  private static final int MAX_WAITING_READERS = 256;

  /** The state of one listener. All times are steady. */
  private static final class Listener {
    /** The readers that want a probe, in turn, with the time of their last report. */
    final SequencedMap<String, Long> waiting = new LinkedHashMap<>();

    @Nullable Outage outage;
    long reportMs;
    long probeMs = Long.MIN_VALUE;
    long recoveryMs = Long.MIN_VALUE;

    Step takeTurn(Paused paused, long nowMs) {
      waiting.values().removeIf(lastMs -> nowMs - lastMs > TURN_TIMEOUT_MS);
      if (paused.probeIntervalMs() == 0) {
        waiting.remove(paused.reader());
        return Step.WAIT;
      }
      if (waiting.size() < MAX_WAITING_READERS || waiting.containsKey(paused.reader())) {
        waiting.put(paused.reader(), nowMs);
      }
      if (probeMs > nowMs - paused.probeIntervalMs()
          || !waiting.firstEntry().getKey().equals(paused.reader())) {
        return Step.WAIT;
      }
      waiting.remove(paused.reader());
      probeMs = nowMs;
      return Step.PROBE;
    }
  }

  private final TimeSource time;

  /** By group, and then by the listener's first topic. */
  private final Map<String, Map<String, Listener>> groups = new HashMap<>();

  public OutageTracker(TimeSource time) {
    this.time = time;
  }

  /** Records the report of a paused instance, and returns its next step. */
  public synchronized Step onPaused(String group, List<String> topics, Paused paused) {
    Listener listener = reportedBy(group, topics);
    long nowMs = time.steadyMs();
    if (listener.recoveryMs > nowMs - paused.pausedMs()) {
      return Step.RESUME;
    }
    Instant since = Instant.ofEpochMilli(Math.max(0, time.nowMs() - paused.pausedMs()));
    Outage before = listener.outage;
    listener.outage =
        new Outage(
            topics,
            before != null && before.since().isBefore(since) ? before.since() : since,
            paused.failure());
    return listener.takeTurn(paused, nowMs);
  }

  /** Ends the pauses that have begun so far. */
  public synchronized void onRecovered(String group, List<String> topics) {
    Listener listener = reportedBy(group, topics);
    listener.outage = null;
    listener.waiting.clear();
    listener.recoveryMs = time.steadyMs();
  }

  private Listener reportedBy(String group, List<String> topics) {
    Listener listener =
        groups
            .computeIfAbsent(group, _ -> new HashMap<>())
            .compute(
                topics.getFirst(), (_, it) -> it == null || isSilent(it) ? new Listener() : it);
    listener.reportMs = time.steadyMs();
    return listener;
  }

  private boolean isSilent(Listener listener) {
    return time.steadyMs() - listener.reportMs > REPORT_TIMEOUT_MS;
  }

  /** Returns the group's longest current outage. */
  public synchronized Optional<Outage> of(String group) {
    return groups.getOrDefault(group, Map.of()).values().stream()
        .filter(it -> !isSilent(it))
        .flatMap(it -> Optional.ofNullable(it.outage).stream())
        .min(Comparator.comparing(Outage::since));
  }

  synchronized void expire() {
    groups.values().forEach(listeners -> listeners.values().removeIf(this::isSilent));
    groups.values().removeIf(Map::isEmpty);
  }
}
