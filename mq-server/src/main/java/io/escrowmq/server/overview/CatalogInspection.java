package io.escrowmq.server.overview;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.admin.ShardDifference;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.BrokerStatistics;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Reports a failing catalog, and the differences between the brokers' configurations. */
final class CatalogInspection {
  private static final int MAX_NAMES = 5;
  private static final long FAILING_AFTER_MS = 10_000;

  private CatalogInspection() {}

  static void run(
      BrokerServices broker, Map<String, Long> statistics, BrokerInspection inspection) {
    if (statistics.getOrDefault(BrokerStatistics.CATALOG_FAILING_MS, 0L) > FAILING_AFTER_MS) {
      inspection.add(
          Finding.Code.CATALOG_FAILING,
          "Broker "
              + broker.identity().name()
              + " cannot follow the catalog, and may miss changes of users, permissions and topics; its server's log has the cause",
          DetailsLink.CLUSTER);
    }
    // Every broker reports the same differences, so the finding has no count to add up.
    List<ShardDifference> differences = BrokerAdmin.of(broker).catalog().differences();
    if (!differences.isEmpty()) {
      String names =
          differences.stream()
              .limit(MAX_NAMES)
              .map(it -> it.kind().label() + " " + it.name())
              .collect(Collectors.joining(", "));
      inspection.add(
          Finding.Code.BROKERS_DIFFER,
          "The configuration differs between brokers: "
              + names
              + (differences.size() > MAX_NAMES
                  ? " and " + (differences.size() - MAX_NAMES) + " more"
                  : ""),
          new DetailsLink("cluster", "cluster differences"));
    }
  }
}
