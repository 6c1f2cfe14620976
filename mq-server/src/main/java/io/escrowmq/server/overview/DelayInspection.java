package io.escrowmq.server.overview;

import io.escrowmq.spi.protocol.BrokerStatistics;
import java.util.Map;

/**
 * The part of a {@link BrokerInspection} that reports delayed messages that cannot be delivered.
 */
final class DelayInspection {

  private DelayInspection() {}

  static void run(Map<String, Long> statistics, BrokerInspection inspection) {
    long failing = statistics.getOrDefault(BrokerStatistics.DELAYED_FAILING, 0L);
    if (failing > 0) {
      inspection.addCounted(
          CountedText.DELAYED_FAILING,
          failing,
          null,
          null,
          new DetailsLink("delayed", "delayed list"));
    }
  }
}
