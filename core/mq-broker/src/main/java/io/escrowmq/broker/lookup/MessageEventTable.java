package io.escrowmq.broker.lookup;

import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Stores the events of messages that leave no other trace ({@code
 * docs/internals/formats/message-events.md}). A key begins with the event's day, so that retention
 * needs no second index. Thread-safe.
 */
public final class MessageEventTable implements BrokerFeature {
  private static final String TABLE = "message-events";
  private static final int VERSION = 1;
  private static final Duration RETENTION = Duration.ofDays(7);
  private static final long DAY_MS = Duration.ofDays(1).toMillis();
  private static final int DAY_DIGITS = 8;
  private static final int SUBJECT_BYTES = 16;
  private static final int PAGE_SIZE = 100;

  private final Storage storage;

  public MessageEventTable(Storage storage) {
    this.storage = storage;
  }

  /**
   * Returns the row of an event.
   *
   * @param subject the text by which the event is found
   * @param id distinguishes the events of one subject and time
   */
  static Mutation put(String subject, long atMs, String id, Consumer<ByteWriter> fields) {
    ByteWriter value = new ByteWriter().int8(VERSION);
    fields.accept(value);
    String newestFirst = HexFormat.of().toHexDigits(Long.MAX_VALUE - atMs);
    Bytes key = Bytes.utf8(dayOf(atMs) + digest(subject) + newestFirst + id);
    return new Mutation.Put(TABLE, key, Bytes.wrap(value.toArray()));
  }

  /** Returns a subject's events, newest first, from the day of the given time on. Blocks. */
  Stream<ByteReader> find(String subject, long fromMs) {
    String digest = digest(subject);
    return days(fromMs).reversed().stream()
        .flatMap(day ->
            TableScan.rows(
                storage.tables(), TABLE, Bytes.utf8(day + digest), Optional.empty(), PAGE_SIZE))
        .map(row -> {
          ByteReader in = ByteReader.ofRow("an event of a message", row.value().toArray());
          int _ = in.rowVersion(VERSION);
          return in;
        });
  }

  /** Deletes the days whose events have all expired. Blocks. */
  @Override
  public void applyRetention(RetentionClock clock) {
    String firstKept = dayOf(clock.storedBefore(RETENTION));
    dayAfter("")
        .filter(day -> day.compareTo(firstKept) < 0)
        .ifPresent(_ ->
            StoreWrites.deleteRows(
                storage,
                TABLE,
                TableScan.rows(storage.tables(), TABLE, Bytes.EMPTY, Optional.empty(), PAGE_SIZE)
                    .takeWhile(row -> row.key().asUtf8().compareTo(firstKept) < 0)));
  }

  /** Returns the days that have events, oldest first. */
  private List<String> days(long fromMs) {
    List<String> days = new ArrayList<>();
    Optional<String> day = dayAfter(dayOf(fromMs));
    while (day.isPresent()) {
      days.add(day.get());
      day = dayAfter(day.get() + "~");
    }
    return days;
  }

  private Optional<String> dayAfter(String key) {
    Optional<Bytes> after = Optional.of(key).filter(it -> !it.isEmpty()).map(Bytes::utf8);
    return storage.tables().scan(TABLE, Bytes.EMPTY, after, 1).stream()
        .findFirst()
        .map(row -> row.key().asUtf8().substring(0, DAY_DIGITS));
  }

  private static String dayOf(long timeMs) {
    return HexFormat.of().toHexDigits(Math.max(0, timeMs) / DAY_MS, DAY_DIGITS);
  }

  private static String digest(String subject) {
    return HexFormat.of().formatHex(HashFunctions.sha256(subject), 0, SUBJECT_BYTES);
  }
}
