package io.escrowmq.simulation.cluster;

import io.escrowmq.spi.protocol.ProgressReport.Outcome;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.function.BooleanSupplier;

/** The application behind a {@link KeyedSubscription}. */
interface KeyedListener {
  /** Processes a message, and returns any outcome that ends a call. */
  Outcome call(Message message, long fetchedAtMs);

  /** Returns false when the subscription must drop all fetched messages and positions. */
  boolean isActive();

  /** Whether the process should read the queue, if it pulls. */
  boolean isAssigned(QueueId queue);

  /** Runs the action when all finished calls may be reported. */
  default void afterCheckpoint(Runnable action) {
    action.run();
  }

  default void onDelivered(Message message, String reader, long fetchedAtMs) {}

  /** The broker has confirmed the lease of a call, which was requested at the given time. */
  default void onLeased(Message message, String reader, long sinceMs, BooleanSupplier running) {}

  default void onAlone(Message message) {}
}
