package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Tables whose names begin with {@value #PREFIX}. Thread-safe. */
public interface DeviceRows {

  /** What the names of these tables begin with. */
  String PREFIX = "device-";

  /** The row with this key. Blocks. */
  Optional<TableRow> get(String table, Bytes key);

  /** Rows whose key begins with the prefix, in key order, after the given key. Blocks. */
  List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit);

  /**
   * Changes rows, all or nothing; also while the broker shuts down. Never blocks.
   *
   * @param changes puts, deletes and preconditions of rows
   * @return false if a precondition failed
   */
  CompletionStage<Boolean> write(List<Mutation> changes);

  /**
   * The time, in milliseconds since the epoch, before which everything was written at least so long
   * ago, whatever the clock shows: see {@code RetentionClock}. 0 if that is unknown. Blocks.
   */
  default long writtenBefore(Duration age) {
    return 0;
  }

  /** The least time that a row can say if {@link #writtenBefore} is to judge it. Never blocks. */
  default long reachedMs() {
    return 0;
  }
}
