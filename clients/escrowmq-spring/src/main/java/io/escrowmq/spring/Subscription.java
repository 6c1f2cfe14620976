package io.escrowmq.spring;

import io.escrowmq.light.Listening;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Selection;
import java.util.List;

/**
 * The resolved attributes of an {@link EscrowListener}.
 * @param selections the filter for each topic
 * @param attempts the retry policy
 * @param receives whether the listener starts automatically
 */
record Subscription(
    List<Selection> selections, String group, Manner manner, Attempts attempts, boolean receives) {

  /**
   * How messages are delivered.
   * @param concurrency the number of concurrent calls
   * @param batch the maximum number of messages per call
   */
  record Manner(boolean ordered, boolean broadcast, int concurrency, int batch) {}

  List<String> topics() {
    return selections.stream().map(Selection::topic).toList();
  }

  /**
   * Consumes by queue, so that instances with the official client can share the group during an upgrade, only failures count as attempts, and no message waits for a lease when an instance crashes.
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
