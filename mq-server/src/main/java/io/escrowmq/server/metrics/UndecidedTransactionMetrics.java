package io.escrowmq.server.metrics;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.UndecidedCount;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.Locale;

/** Collects the metrics of each producer group's undecided transactions. */
final class UndecidedTransactionMetrics {

  private static final String GROUP = "producer_group";

  private UndecidedTransactionMetrics() {}

  static void add(BrokerServices broker, long nowMs, GaugeCollector gauges) {
    for (State state : new State[] {State.PARKED, State.HELD}) {
      for (UndecidedCount group :
          UndecidedCount.byGroup(broker.operations().transactionAdmin().counts(state).stream())) {
        Labels labels =
            Labels.of(GROUP, group.producerGroup(), "state", state.name().toLowerCase(Locale.ROOT));
        gauges.add("escrowmq_transactions_undecided", labels, group.count());
        gauges.max(
            "escrowmq_transactions_undecided_oldest_ms",
            labels,
            Math.max(0, nowMs - group.oldestMs()));
        if (group.overdue() > 0) {
          gauges.add(
              "escrowmq_transactions_without_producer",
              Labels.of(GROUP, group.producerGroup()),
              group.overdue());
        }
      }
    }
  }
}
