package io.escrowmq.broker.runtime;

import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;

/** The broker's counters. Thread-safe. */
public final class BrokerCounters {
  private static final long[] DECISION_BOUNDS_MS = {
    5, 10, 25, 50, 100, 250,
    500, 1_000, 2_500, 5_000, 10_000, 30_000,
    60_000, 300_000, 1_800_000, 21_600_000, 86_400_000
  };

  public final LongAdder heldDelayed = new LongAdder();
  public final LongAdder releasedDelayed = new LongAdder();
  public final LongAdder recalled = new LongAdder();

  /** Duplicate sends that were detected and not stored again. */
  public final LongAdder repeated = new LongAdder();

  public final LongAdder retried = new LongAdder();
  public final LongAdder deadLettered = new LongAdder();

  /** Messages that retention deleted before they were read. */
  public final LongAdder deletedUnread = new LongAdder();

  final LongAdder overloaded = new LongAdder();
  public final LongAdder backgroundErrors = new LongAdder();
  public final TrafficMeters flow;

  /** The time from the start of each transaction to its decision. */
  public final DurationHistogram decisionTimes =
      new DurationHistogram(BrokerStatistics.TRANSACTION_DECISION_MS, DECISION_BOUNDS_MS);

  public BrokerCounters(TimeSource time, Optional<StallLog> engineStalls) {
    this.flow = new TrafficMeters(time, engineStalls);
  }

  /** Records that messages for a topic were accepted and stored or held. */
  public void sent(String topic, long messages, long bytes) {
    flow.sent(topic, messages, bytes);
  }

  public void addTo(Map<String, Long> statistics) {
    statistics.put(BrokerStatistics.SENT_MESSAGES_TOTAL, flow.allSent.messages.sum());
    statistics.put(BrokerStatistics.SENT_BYTES_TOTAL, flow.allSent.bytes.sum());
    statistics.put(BrokerStatistics.PULLED_MESSAGES_TOTAL, flow.allPulled.messages.sum());
    statistics.put("pulled-bytes-total", flow.allPulled.bytes.sum());
    statistics.put("delayed-held-total", heldDelayed.sum());
    statistics.put("delayed-released-total", releasedDelayed.sum());
    statistics.put("delayed-recalled-total", recalled.sum());
    statistics.put("repeated-messages-total", repeated.sum());
    statistics.put("retried-messages-total", retried.sum());
    statistics.put("dead-letter-messages-total", deadLettered.sum());
    statistics.put("unread-deleted-messages-total", deletedUnread.sum());
    statistics.put(BrokerStatistics.OVERLOADED_REFUSALS_TOTAL, overloaded.sum());
    statistics.put("background-errors-total", backgroundErrors.sum());
  }
}
