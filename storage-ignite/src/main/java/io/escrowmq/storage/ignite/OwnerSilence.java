package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.util.function.Consumer;

/** Decides when a server may take a store that has no lease: when its owner's heartbeats stop. */
final class OwnerSilence {

  private static final long MIN_SILENCE_MS = 4 * IgniteWriter.HEARTBEAT_INTERVAL_MS;

  private OwnerSilence() {}

  /** Waits until the store is free, and returns the check that no server has written since. */
  static Consumer<StoreRow> await(StoreReader reader, long timeoutMs) {
    // The other server runs in real time, whatever the clock of this store.
    TimeSource time = TimeSource.system();
    StoreRow last = StoreRow.read(reader);
    long startMs = time.steadyMs();
    long changedMs = startMs;
    for (int poll = 1;
        !last.owner().isEmpty() && time.steadyMs() - changedMs < MIN_SILENCE_MS;
        poll++) {
      if (changedMs - startMs > timeoutMs) {
        throw inUse(reader);
      }
      IgniteFailures.backOff(poll);
      StoreRow current = StoreRow.read(reader);
      if (!current.isSameTransaction(last)) {
        last = current;
        changedMs = time.steadyMs();
      }
    }
    StoreRow silent = last;
    return found -> {
      if (!found.isSameTransaction(silent)) {
        throw inUse(reader);
      }
    };
  }

  private static StorageException inUse(StoreReader reader) {
    return StorageException.fatal(
        "the store " + reader.store() + " is open in another server",
        "Stop that server, or choose another escrowmq.storage.ignite.store.");
  }
}
