package io.escrowmq.protocol.http.alibaba;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The groups that have recently polled for half messages. The SDKs name no group when they send, so
 * any of a user's groups on a topic can be the sender of a half message. Not thread-safe.
 */
final class PollingGroups {

  private static final int MAX_GROUPS = 10_000;
  private static final long RETENTION_NANOS = Duration.ofDays(3).toNanos();

  private final SequencedMap<AlibabaProducer, Long> lastPollNanos = new LinkedHashMap<>();

  void onPoll(AlibabaProducer producer, long nowNanos) {
    lastPollNanos.putLast(producer, nowNanos);
    while (lastPollNanos.size() > MAX_GROUPS
        || nowNanos - lastPollNanos.firstEntry().getValue() > RETENTION_NANOS) {
      lastPollNanos.pollFirstEntry();
    }
  }

  /** Returns the groups with the producer's user and topic, as a new sorted set. */
  Set<String> sharing(AlibabaProducer producer) {
    return lastPollNanos.keySet().stream()
        .filter(it -> it.topic().equals(producer.topic()) && it.user().equals(producer.user()))
        .map(AlibabaProducer::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
