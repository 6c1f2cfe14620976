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
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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
 * times/<source>} holds that value's hash and the enqueue time of each row. The key {@code store}
 * holds the name under which the store claims tables.
 */
public final class RelayedIntake implements StoreIntake {

  static final String TABLE = "intake";
  private static final Bytes STORE = Bytes.utf8("store");

  private final Storage storage;
  private final ForeignIntake foreign;
  private final TimeSource time;
  private final IntakeSourceGuard guard;
  private final Map<Long, Long> enqueuedAtById = new HashMap<>();
  private Bytes key = Bytes.EMPTY;
  private Bytes timesKey = Bytes.EMPTY;
  private long version;
  private boolean movedRowsRemoved;

  RelayedIntake(Storage storage, ForeignIntake foreign, IntakeSourceGuard guard, TimeSource time) {
    this.guard = guard;
    this.storage = storage;
    this.foreign = foreign;
    this.time = time;
  }

  /**
   * Returns the name that identifies the store in external databases. The name is generated and
   * stored on first use.
   */
  public static String nameOf(Storage storage, Supplier<String> newName) {
    Optional<TableRow> known = storage.tables().get(TABLE, STORE);
    if (known.isPresent()) {
      return known.get().value().asUtf8();
    }
    String generated = newName.get();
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
    timesKey = Bytes.utf8("times/" + HexFormat.of().toHexDigits(source));
    guard.onChecked(source);
    movedRowsRemoved = false;
    return source;
  }

  @Override
  public List<IntakeRow> read(int maxRows, long maxBytes) {
    guard.verifyIfDue();
    removeMoved();
    return rememberTimes(foreign.read(maxRows, maxBytes));
  }

  private List<IntakeRow> rememberTimes(List<IntakeRow> rows) {
    enqueuedAtById.clear();
    rows.forEach(row -> enqueuedAtById.put(row.id(), row.enqueuedAtMs()));
    return rows;
  }

  @Override
  public CompletionStage<WriteReceipt> move(WriteBatch batch, MovedRows rows) {
    movedRowsRemoved = false;
    List<Mutation> all = new ArrayList<>(batch.mutations());
    Bytes moved = encode(rows.newestMs(), rows.ids());
    List<Long> times =
        rows.ids().stream().map(id -> Objects.requireNonNull(enqueuedAtById.get(id))).toList();
    guard.onMoved();
    all.add(new Mutation.Put(TABLE, key, moved));
    all.add(new Mutation.Put(TABLE, timesKey, encode(hash(moved), times)));
    all.add(new Mutation.Require(TABLE, key, version));
    return storage.write(new WriteBatch(all, batch.durability()));
  }

  /** Deletes the source rows of the last stored batch, unless they have already been deleted. */
  private void removeMoved() {
    if (movedRowsRemoved) {
      return;
    }
    Map<Bytes, TableRow> stored = storage.tables().getAll(TABLE, List.of(key, timesKey));
    Optional<TableRow> row = Optional.ofNullable(stored.get(key));
    version = row.map(TableRow::version).orElse(Mutation.Require.ABSENT);
    row.ifPresent(found -> remove(found.value(), stored.get(timesKey)));
    movedRowsRemoved = true;
  }

  private void remove(Bytes moved, @Nullable TableRow timesRow) {
    List<Long> numbers = decode(moved);
    MovedRows rows = new MovedRows(numbers.subList(1, numbers.size()), numbers.getFirst());
    List<Long> times = timesRow == null ? List.of() : decode(timesRow.value());
    // An earlier release replaces the ids without the times.
    if (times.size() == numbers.size() && times.getFirst() == hash(moved)) {
      foreign.removeExactly(rows, times.subList(1, times.size()));
    } else {
      foreign.remove(rows);
    }
  }

  private static long hash(Bytes value) {
    return UUID.nameUUIDFromBytes(value.toArray()).getLeastSignificantBits();
  }

  private static Bytes encode(long first, List<Long> rest) {
    ByteBuffer value = ByteBuffer.allocate((1 + rest.size()) * Long.BYTES).putLong(first);
    rest.forEach(value::putLong);
    return Bytes.wrap(value.array());
  }

  private static List<Long> decode(Bytes value) {
    long[] numbers = new long[value.size() / Long.BYTES];
    ByteBuffer.wrap(value.toArray()).asLongBuffer().get(numbers);
    return Arrays.stream(numbers).boxed().toList();
  }

  @Override
  public List<IntakeRow> readExcept(Set<String> topics, int maxRows, long maxBytes) {
    return rememberTimes(foreign.readExcept(topics, maxRows, maxBytes));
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

  /** Returns the mutation with which a copy gives up its original's intake tables. */
  public static Mutation nameDeletion() {
    return new Mutation.Delete(TABLE, STORE);
  }
}
