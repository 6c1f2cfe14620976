package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers.Target;
import java.util.List;

/**
 * A row that may be sent, and its destination.
 *
 * @param layout names the route that has chosen the target, and is stored with an assignment
 */
record RoutedRow(OutboxRow row, Target target, String layout) {

  static List<OutboxRow> rows(List<RoutedRow> routed) {
    return routed.stream().map(RoutedRow::row).toList();
  }
}
