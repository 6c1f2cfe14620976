package io.escrowmq.node;

import io.escrowmq.broker.runtime.Scheduler;
import io.escrowmq.broker.runtime.ThreadScheduler;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.storage.StorageContext;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * What a node is placed in, so that tests can replace the world.
 *
 * @param storage clock and disk, for the broker and the protocols too
 * @param timers makes what wakes the broker; it goes by the same clock
 * @param door gives protocols what they find in place of the broker
 */
public record Surroundings(
    StorageContext storage, Supplier<Scheduler> timers, UnaryOperator<BrokerServices> door) {

  /** The machine's own clock and disk. */
  public static Surroundings ofMachine() {
    return of(StorageContext.system());
  }

  /** Another clock that does not leap, or another disk. */
  public static Surroundings of(StorageContext storage) {
    return new Surroundings(storage, ThreadScheduler::new, broker -> broker);
  }
}
