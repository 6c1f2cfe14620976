package io.escrowmq.spring;

import io.escrowmq.light.Listening;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Selection;
import java.util.List;

/**
 * An {@link EscrowListener} without placeholders.
 *
 * @param selections which messages of each topic
 * @param attempts what happens when the method fails
 * @param receives whether it does from the start
 */
record Subscription(
    List<Selection> selections, String group, Manner manner, Attempts attempts, boolean receives) {

  /**
   * How messages come.
   *
   * @param concurrency calls at once
   * @param batch most messages in one call
   */
  record Manner(boolean ordered, boolean broadcast, int concurrency, int batch) {}

  List<String> topics() {
    return selections.stream().map(Selection::topic).toList();
  }

  /**
   * By queue, so that instances with the official client can be in the group during an update, only
   * failures count as attempts, and nothing waits for a lease when an instance dies.
   */
  Listening listening() {
    Group.Manner how = manner.broadcast() ? Group.Manner.BROADCAST : Group.Manner.PULL;
    Listening any =
        Wire.listening(new Group(group, how, selections))
            .concurrency(manner.concurrency())
            .attempts(attempts.limit());
    return manner.ordered() ? any.ordered() : any;
  }
}
