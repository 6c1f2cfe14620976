package io.escrowmq.broker.intake;

import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Compares an external intake table with the store's record of its source. Refuses a second intake
 * with the same source, whose messages could have the same ids, and reports when the table's
 * database or the store went back in time. Used by one thread.
 *
 * <p>After rows have moved, both sides store a <em>mark</em>, which is a time in seconds. The store
 * announces a mark before the database gets it, and confirms it afterwards, so the database's mark
 * is outside these two only if one side has lost a write.
 */
final class IntakeSourceGuard {
  private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
  private static final long MARK_ORIGIN_MS = Instant.parse("2025-01-01T00:00:00Z").toEpochMilli();

  private final String name;
  private final Map<String, OptionalLong> sources;
  private final ForeignIntake table;
  private final Storage storage;
  private final RecoveryLog recovery;
  private final TimeSource time;
  private Bytes key = Bytes.EMPTY;
  private long source;
  private long dueNs;
  private boolean unmarkedRows;

  /** The row {@code source/SOURCE}: two int32 marks, and the intake's name in UTF-8. */
  private record SourceRow(int confirmed, int announced, String intake) {
    static SourceRow decode(TableRow row) {
      ByteBuffer value = ByteBuffer.wrap(row.value().toArray());
      return new SourceRow(
          value.getInt(), value.getInt(), StandardCharsets.UTF_8.decode(value).toString());
    }

    Bytes encode() {
      byte[] text = intake.getBytes(StandardCharsets.UTF_8);
      return Bytes.wrap(
          ByteBuffer.allocate(2 * Integer.BYTES + text.length)
              .putInt(confirmed)
              .putInt(announced)
              .put(text)
              .array());
    }
  }

  /**
   * Creates the guard. Create the guards of all intakes before any rows are moved.
   *
   * @param sources a concurrent map that all guards share: the source of each intake, once known
   */
  IntakeSourceGuard(
      String name,
      Map<String, OptionalLong> sources,
      ForeignIntake table,
      Storage storage,
      RecoveryLog recovery,
      TimeSource time) {
    this.name = name;
    this.sources = sources;
    this.table = table;
    this.storage = storage;
    this.recovery = recovery;
    this.time = time;
    sources.put(name, OptionalLong.empty());
  }

  void onChecked(long found) {
    source = found;
    key = Bytes.utf8("source/" + HexFormat.of().toHexDigits(found));
    dueNs = time.nanos();
    sources.put(name, OptionalLong.of(found));
  }

  void onMoved() {
    unmarkedRows = true;
  }

  /** Throws if the table is a copy. Returns at once if the last comparison is recent. */
  void verifyIfDue() {
    if (time.nanos() - dueNs < 0) {
      return;
    }
    Optional<TableRow> row = storage.tables().get(RelayedIntake.TABLE, key);
    Optional<SourceRow> known = row.map(SourceRow::decode);
    known.map(SourceRow::intake).ifPresent(this::refuseIfCopyOf);
    OptionalInt found = table.mark();
    int mark = found.orElse(0);
    known.filter(it -> mark != 0).ifPresent(it -> reportRewind(it, mark));
    SourceRow agreed = new SourceRow(mark, mark, name);
    boolean changed = !known.equals(Optional.of(agreed));
    if (found.isPresent() && (changed || unmarkedRows)) {
      advance(row, mark);
    } else if (changed) {
      replace(row, agreed);
    }
    dueNs = time.nanos() + INTERVAL_NS;
  }

  private void refuseIfCopyOf(String original) {
    OptionalLong other = sources.get(original);
    if (original.equals(name) || other == null || other.orElse(source) != source) {
      return;
    }
    String cause =
        "the table of intake %s has the same source as that of intake %s, so one is a copy"
            .formatted(name, original);
    String remedy =
        "Remove the intake %s, or run './mq table separate-intake --url JDBC_URL' for its database."
            .formatted(name);
    RecoveryId _ =
        recovery.open(
            RecoveryKind.COPY_REFUSED, subject(), key.asUtf8(), time.nowMs(), time.nowMs());
    throw StorageException.retriable(cause, remedy);
  }

  private void reportRewind(SourceRow known, int mark) {
    if (mark < known.confirmed()) {
      report(
          RecoveryKind.SENDER_REWOUND,
          subject(),
          mark,
          known.confirmed(),
          "Messages of this period may have lost their transactions. Compare them with the sender's database.");
      // The table may reuse ids below those that it has stopped reading.
      long _ = table.check();
    } else if (mark > known.announced()) {
      report(
          RecoveryKind.BROKER_REWOUND,
          "",
          known.confirmed(),
          mark,
          "The store has lost messages of this period, and an intake keeps no moved rows. Enqueue them again from the sender's records.");
    }
  }

  private void report(RecoveryKind kind, String store, int surviving, int lost, String reason) {
    long fromMs =
        surviving == 0
            ? 0
            : Math.min(time.nowMs(), MARK_ORIGIN_MS + TimeUnit.SECONDS.toMillis(surviving));
    RecoveryId id = recovery.open(kind, store, key.asUtf8() + "/" + lost, fromMs, time.nowMs());
    recovery.write(
        recovery.unrepaired(id, new UnrepairedPeriod(subject(), fromMs, time.nowMs(), reason)));
  }

  private String subject() {
    return "intake " + name;
  }

  private void advance(Optional<TableRow> row, int mark) {
    int next =
        Math.clamp(
            TimeUnit.MILLISECONDS.toSeconds(time.nowMs() - MARK_ORIGIN_MS),
            mark + 1,
            Integer.MAX_VALUE);
    replace(row, new SourceRow(mark, next, name));
    Optional<TableRow> announced = storage.tables().get(RelayedIntake.TABLE, key);
    if (table.advanceMark(mark, next)) {
      replace(announced, new SourceRow(next, next, name));
      unmarkedRows = false;
    }
  }

  private void replace(Optional<TableRow> row, SourceRow next) {
    WriteBatch batch =
        WriteBatch.builder()
            .durability(Durability.DURABLE)
            .add(
                new Mutation.Require(
                    RelayedIntake.TABLE,
                    key,
                    row.map(TableRow::version).orElse(Mutation.Require.ABSENT)))
            .add(new Mutation.Put(RelayedIntake.TABLE, key, next.encode()))
            .build();
    if (!StoreWrites.atomic(storage, batch, () -> {}).applied()) {
      throw StorageException.retriable(
          "another intake has recorded the source of intake " + name,
          "The server checks the table again.");
    }
  }
}
