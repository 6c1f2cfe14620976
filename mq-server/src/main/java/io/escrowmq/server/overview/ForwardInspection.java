package io.escrowmq.server.overview;

import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.BrokerStatistics;
import java.time.Duration;
import java.util.Map;

/** The part of a {@link BrokerInspection} that reports messages that wait for another shard. */
final class ForwardInspection {

  private static final Duration STALLED_AFTER = Duration.ofSeconds(10);

  private ForwardInspection() {}

  static void run(Map<String, Long> statistics, long nowMs, BrokerInspection inspection) {
    long waitedMs = statistics.getOrDefault(BrokerStatistics.FORWARD_OLDEST_MS, 0L);
    if (waitedMs > STALLED_AFTER.toMillis()) {
      inspection.add(
          FindingDraft.of(Code.BROKER_STALLED, DetailsLink.CLUSTER)
              .count(statistics.get(BrokerStatistics.FORWARD_WAITING_MESSAGES))
              .since(nowMs - waitedMs)
              .urgentOnlyIf(waitedMs > BrokerInspection.URGENT_STALL.toMillis())
              .text(
                  "Saga starts or step replies are waiting for another shard; check"
                      + " that every shard is served and accepts messages, and that no resize waits for a transaction"));
    }
  }
}
