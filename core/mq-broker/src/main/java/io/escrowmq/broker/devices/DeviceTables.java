package io.escrowmq.broker.devices;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Gives device protocols access to their own tables only. Thread-safe.
 */
record DeviceTables(Storage storage, RetentionClock ages) implements DeviceRows {

  @Override
  public Optional<TableRow> get(String table, Bytes key) {
    return Failures.translate(() -> storage.tables().get(own(table), key));
  }

  @Override
  public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
    return Failures.translate(() -> storage.tables().scan(own(table), prefix, after, limit));
  }

  @Override
  public CompletionStage<Boolean> write(List<Mutation> changes) {
    return Failures.translateStage(() -> {
      check(changes);
      return Failures.unwrapped(
          storage
              .write(new WriteBatch(changes, Optional.empty()))
              .thenApply(WriteReceipt::applied));
    });
  }

  @Override
  public long writtenBefore(Duration age) {
    return Failures.translate(() -> ages.storedBefore(age));
  }

  @Override
  public long reachedMs() {
    return ages.reachedMs();
  }

  /**
   * Rejects any mutation other than a row operation on a device table or the insertion of an audit record.
   */
  static void check(List<Mutation> changes) {
    for (Mutation change : changes) {
      String _ =
          switch (change) {
            case Mutation.Put put when put.table().equals(StoredAuditLog.TABLE) -> put.table();
            case Mutation.Put put -> own(put.table());
            case Mutation.Delete delete -> own(delete.table());
            case Mutation.Require require -> own(require.table());
            default -> throw new IllegalArgumentException("the mutation is not a row operation: " + change);
          };
    }
  }

  private static String own(String table) {
    if (!table.startsWith(PREFIX)) {
      throw new IllegalArgumentException("the table " + table + " does not begin with " + PREFIX);
    }
    return table;
  }
}
