package io.escrowmq.broker.streams;

import io.escrowmq.broker.runtime.AppendWaiters;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Set;

/**
 * A stream application's request that waits for events.
 *
 * @param idle whether the requesting instance is not waiting for the watermarks of other instances
 */
record WaitingFetch(String application, Set<QueueId> queues, boolean idle)
    implements AppendWaiters.Request {

  /** The limit for all applications together. */
  private static final int MAX_WAITING = 10_000;

  static AppendWaiters<WaitingFetch> newWaiters() {
    return new AppendWaiters<>(
        MAX_WAITING, _ -> MAX_WAITING + " stream requests are already waiting for events");
  }

  @Override
  public String scope() {
    return "";
  }

  @Override
  public List<String> topics() {
    return queues.stream().map(QueueId::topic).distinct().toList();
  }

  @Override
  public boolean waitsFor(QueueId queue) {
    return queues.contains(queue);
  }
}
