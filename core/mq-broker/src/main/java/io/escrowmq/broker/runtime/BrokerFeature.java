package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.Map;

/**
 * The lifecycle of one feature of a broker. The broker calls each method on all features, in the
 * order of their registration.
 */
public interface BrokerFeature {

  /** Loads stored state, before the broker listens for appends or applies retention. Blocks. */
  default void loadState() {}

  /** Starts background work, after all features are loaded. Blocks. */
  default void start() {}

  /** Adds the feature's counters and gauges to the broker's statistics. */
  default void addTo(Map<String, Long> statistics) {}

  /**
   * Stops serving, and ends waiting requests. Called when the broker drains, and again when it
   * closes.
   */
  default void close() {}

  /** A feature that waits for new messages. */
  interface QueueWatcher extends BrokerFeature {

    /** Called after an append, possibly on the engine's thread. Must not block. */
    void appended(QueueId queue);

    /** Returns the queues to poll if the engine does not announce appends. */
    Collection<QueueId> watchedQueues();
  }
}
