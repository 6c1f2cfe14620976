package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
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
}
