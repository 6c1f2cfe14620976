package io.escrowmq.server.overview;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.admin.ShardDifference;
import io.escrowmq.spi.protocol.BrokerServices;
import java.util.List;
import java.util.stream.Collectors;

/** Reports the differences between the brokers' configurations. */
final class CatalogInspection {
  private static final int MAX_NAMES = 5;

  private CatalogInspection() {}

  /** Every broker reports the same finding, which therefore has no count to add up. */
  static void run(BrokerServices broker, BrokerInspection inspection) {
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
