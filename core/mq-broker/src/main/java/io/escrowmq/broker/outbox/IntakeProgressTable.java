package io.escrowmq.broker.outbox;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/** Reads the rows that {@code docs/internals/formats/intake.md} describes. */
public final class IntakeProgressTable implements IntakeProgress {
  private static final String TABLE = "intake";
  private static final Bytes STORE = Bytes.utf8("store");
  private static final Bytes EMPTY_BATCH = Bytes.wrap(new byte[Long.BYTES]);

  private final Storage storage;

  public IntakeProgressTable(Storage storage) {
    this.storage = storage;
  }

  /** Returns the mutation with which a copy gives up its original's intakes. */
  public static Mutation nameDeletion() {
    return new Mutation.Delete(TABLE, STORE);
  }

  @Override
  public FencedIntake fence(long source) {
    String suffix = HexFormat.of().toHexDigits(source);
    Bytes key = Bytes.utf8("moved/" + suffix);
    Optional<TableRow> last = storage.tables().get(TABLE, key);
    Bytes moved = last.map(TableRow::value).orElse(EMPTY_BATCH);
    long[] times = numbers(valueOf(Bytes.utf8("times/" + suffix)));
    // Every batch requires the version of this row that its server has read before the batch's
    // rows.
    WriteBatch newVersion =
        WriteBatch.builder()
            .durability(Durability.DURABLE)
            .add(
                new Mutation.Require(
                    TABLE, key, last.map(TableRow::version).orElse(Mutation.Require.ABSENT)))
            .add(new Mutation.Put(TABLE, key, moved))
            .build();
    if (!StoreWrites.atomic(storage, newVersion).applied()) {
      throw StorageException.retriable(
          "the store has just received rows of the intake", "Repeat the conversion.");
    }
    return new FencedIntake(valueOf(STORE).asUtf8(), rowsOf(moved, times));
  }

  /** A batch without matching times has only the time of its newest row. */
  private static List<StoredRow> rowsOf(Bytes moved, long[] times) {
    long[] batch = numbers(moved);
    boolean exact =
        times.length == batch.length
            && times[0] == UUID.nameUUIDFromBytes(moved.toArray()).getLeastSignificantBits();
    return IntStream.range(1, batch.length)
        .mapToObj(i ->
            exact
                ? new StoredRow(batch[i], times[i], times[i])
                : new StoredRow(batch[i], Long.MIN_VALUE, batch[0]))
        .toList();
  }

  private Bytes valueOf(Bytes key) {
    return storage.tables().get(TABLE, key).map(TableRow::value).orElse(Bytes.EMPTY);
  }

  private static long[] numbers(Bytes value) {
    long[] numbers = new long[value.size() / Long.BYTES];
    ByteBuffer.wrap(value.toArray()).asLongBuffer().get(numbers);
    return numbers;
  }
}
