package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The key-value tables in which device protocols store their own state, such as MQTT sessions. The
 * table names must begin with {@value #PREFIX}. Thread-safe.
 */
public interface DeviceRows {

  /** The prefix of these tables' names. */
  String PREFIX = "device-";

  /** The row with this key. Blocks. */
  Optional<TableRow> get(String table, Bytes key);

  /** Rows whose key begins with the prefix, in key order, after the given key. Blocks. */
  List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit);

  /**
   * Changes rows atomically, even while the broker shuts down. Never blocks.
   *
   * @param changes puts, deletes and row preconditions
   * @return false if a precondition failed
   */
  CompletionStage<Boolean> write(List<Mutation> changes);

  /**
   * Returns a timestamp, in milliseconds since the epoch, such that everything written before it
   * has at least the given age, regardless of the wall clock; see {@code RetentionClock}. Returns 0
   * if unknown. Blocks.
   */
  default long writtenBefore(Duration age) {
    return 0;
  }

  /**
   * Returns a lower bound for the store time of new writes. A new row must carry at least this
   * timestamp, so that {@link #writtenBefore} does not make the row appear older than it is. Never
   * blocks.
   */
  default long reachedMs() {
    return 0;
  }

  /**
   * Returns the offset for computing the store's total uptime: the time during which any server had
   * the store open. Blocks.
   */
  default Uptime uptime() {
    return new Uptime(0, 0);
  }

  /**
   * The offset that converts this process's monotonic clock to the store's total uptime, which
   * continues across restarts.
   *
   * @param run a number that differs for each start of the broker
   * @param offsetMs the value to add to {@code TimeSource.steadyMs} in this run
   */
  record Uptime(long run, long offsetMs) {}
}
