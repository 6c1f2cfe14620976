package io.escrowmq.broker.intake;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Moves rows from an external database into the store exactly once. The batch that stores the
 * messages also stores the ids of their rows, and the rows are deleted only afterwards. After a
 * crash or an unknown outcome between these steps, the stored ids identify the rows that are
 * already messages; those rows are deleted before any others are read.
 *
 * <p>Each batch has the precondition that the stored ids are unchanged since they were last read,
 * so a batch with an unknown outcome cannot take effect after its rows have been moved again.
 *
 * <p>Store table {@code intake}: the key {@code moved/<source in hexadecimal>} holds the last
 * batch, as the enqueue time of its newest row followed by the row ids, all int64. The key {@code
 * store} holds the store's random name, which is generated once.
 */
public final class RelayedIntake implements StoreIntake {

  private static final String TABLE = "intake";
  private static final Bytes STORE = Bytes.utf8("store");
  private static final int NAME_BYTES = 8;

  private final Storage storage;
  private final ForeignIntake foreign;
  private final TimeSource time;
  private Bytes key = Bytes.EMPTY;
  private long version;
  private boolean movedRowsRemoved;

  public RelayedIntake(Storage storage, ForeignIntake foreign, TimeSource time) {
    this.storage = storage;
    this.foreign = foreign;
    this.time = time;
  }

  /**
   * Returns the name that identifies the store in external databases. The name is generated and
   * stored on first use.
   */
  public static String nameOf(Storage storage, RandomBytesSource random) {
    Optional<TableRow> known = storage.tables().get(TABLE, STORE);
    if (known.isPresent()) {
      return known.get().value().asUtf8();
    }
    String generated = "store " + HexFormat.of().formatHex(random.bytes(NAME_BYTES));
    WriteReceipt _ =
        StoreWrites.atomic(
            storage,
            new Mutation.Require(TABLE, STORE, Mutation.Require.ABSENT),
            new Mutation.Put(TABLE, STORE, Bytes.utf8(generated)));
    return storage.tables().get(TABLE, STORE).orElseThrow().value().asUtf8();
  }

  @Override
  public long check() {
    long source = foreign.check();
    key = Bytes.utf8("moved/" + HexFormat.of().toHexDigits(source));
    movedRowsRemoved = false;
    return source;
  }

  @Override
  public List<IntakeRow> read(int maxRows, long maxBytes) {
    removeMoved();
    return foreign.read(maxRows, maxBytes);
  }

  @Override
  public CompletionStage<WriteReceipt> move(WriteBatch batch, MovedRows rows) {
    movedRowsRemoved = false;
    List<Mutation> all = new ArrayList<>(batch.mutations());
    all.add(new Mutation.Put(TABLE, key, value(rows)));
    all.add(new Mutation.Require(TABLE, key, version));
    return storage.write(new WriteBatch(all, batch.durability()));
  }

  /** Deletes the source rows of the last stored batch, unless they have already been deleted. */
  private void removeMoved() {
    if (movedRowsRemoved) {
      return;
    }
    Optional<TableRow> row = storage.tables().get(TABLE, key);
    version = row.map(TableRow::version).orElse(Mutation.Require.ABSENT);
    row.ifPresent(found -> foreign.remove(rows(found.value())));
    movedRowsRemoved = true;
  }

  private static Bytes value(MovedRows rows) {
    ByteBuffer value = ByteBuffer.allocate((1 + rows.ids().size()) * Long.BYTES);
    value.putLong(rows.newestMs());
    rows.ids().forEach(value::putLong);
    return Bytes.wrap(value.array());
  }

  private static MovedRows rows(Bytes value) {
    ByteBuffer buffer = ByteBuffer.wrap(value.toArray());
    long newestMs = buffer.getLong();
    List<Long> ids = new ArrayList<>(buffer.remaining() / Long.BYTES);
    while (buffer.hasRemaining()) {
      ids.add(buffer.getLong());
    }
    return new MovedRows(ids, newestMs);
  }

  @Override
  public void reject(IntakeRow row, String reason) {
    foreign.reject(row, reason);
  }

  /**
   * Deletes the last batch's rows during the wait, so that the deletion does not delay the next
   * poll.
   */
  @Override
  public void await(Duration timeout, boolean idle) {
    long beganNs = time.nanos();
    removeMoved();
    Duration left = timeout.minusNanos(time.nanos() - beganNs);
    foreign.await(left.isNegative() ? Duration.ZERO : left, idle);
  }

  @Override
  public IntakeFigures figures() {
    return foreign.figures();
  }

  @Override
  public void close() {
    foreign.close();
  }
}
