package io.escrowmq.broker.letters;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Resend;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Target;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Encodes the records of resent dead letters in the table {@code dead-letter-resends}. The key is
 * {@code group@queue@} followed by the offset as 16 hexadecimal digits. The value is the byte 1,
 * the time as int64 milliseconds since the epoch, a target byte (0 for the group, 1 for the topic),
 * then the operator, a zero byte and the reason in UTF-8. Group names cannot contain the separator.
 * Stateless.
 */
final class ResendRows {

  static final String TABLE = "dead-letter-resends";
  static final int MAX_OPERATOR_CHARACTERS = 200;
  static final int MAX_REASON_CHARACTERS = 500;

  private static final byte FORMAT = 1;
  private static final byte TO_GROUP = 0;
  private static final byte TO_TOPIC = 1;
  private static final int OFFSET_DIGITS = 16;
  private static final int HEADER_BYTES = 1 + Long.BYTES + 1;

  /**
   * If the requested offsets are on average closer together than this, {@code find} uses one scan,
   * because reading the rows in between costs less than separate lookups.
   */
  private static final int MAX_AVERAGE_SCAN_GAP = 8;

  private static final int PAGE_SIZE = 1_000;

  private ResendRows() {}

  static Bytes key(QueueId deadLetterQueue, long offset) {
    return Bytes.utf8(prefixText(deadLetterQueue) + HexFormat.of().toHexDigits(offset));
  }

  static Bytes prefix(QueueId deadLetterQueue) {
    return Bytes.utf8(prefixText(deadLetterQueue));
  }

  private static String prefixText(QueueId deadLetterQueue) {
    return TopicNames.groupOf(deadLetterQueue.topic()) + "@" + deadLetterQueue.queue() + "@";
  }

  static Mutation.Put put(Bytes key, Resend resend) {
    byte[] text =
        (shortened(resend.operator(), MAX_OPERATOR_CHARACTERS)
                + '\0'
                + shortened(resend.reason(), MAX_REASON_CHARACTERS))
            .getBytes(UTF_8);
    byte target = resend.target() == Target.GROUP ? TO_GROUP : TO_TOPIC;
    ByteBuffer value = ByteBuffer.allocate(HEADER_BYTES + text.length);
    value.put(FORMAT).putLong(resend.atMs()).put(target).put(text);
    return new Mutation.Put(TABLE, key, Bytes.wrap(value.array()));
  }

  private static String shortened(String text, int maxLength) {
    return text.substring(0, Math.min(maxLength, text.length())).replace('\0', ' ');
  }

  static Resend decode(TableRow row) {
    ByteBuffer value = ByteBuffer.wrap(row.value().toArray());
    byte format = value.get();
    if (format != FORMAT) {
      throw new IllegalStateException(
          "a row of the table "
              + TABLE
              + " has format "
              + format
              + ", but this server supports only format 1");
    }
    long atMs = value.getLong();
    Target target = value.get() == TO_GROUP ? Target.GROUP : Target.TOPIC;
    String text = UTF_8.decode(value).toString();
    int end = text.indexOf('\0');
    return new Resend(atMs, target, text.substring(0, end), text.substring(end + 1));
  }

  /** Returns a table's rows for the given dead letters, by offset. Reads the store. */
  static Map<Long, TableRow> find(
      Tables tables, String table, QueueId deadLetterQueue, List<Long> offsets) {
    if (offsets.isEmpty()) {
      return Map.of();
    }
    LongSummaryStatistics span = offsets.stream().mapToLong(it -> it).summaryStatistics();
    Map<Long, TableRow> found = new HashMap<>();
    if (span.getMax() - span.getMin() < (long) MAX_AVERAGE_SCAN_GAP * offsets.size()) {
      rows(tables, table, deadLetterQueue, span.getMin(), span.getMax() + 1)
          .forEach(row -> found.put(offsetOf(row.key()), row));
      found.keySet().retainAll(Set.copyOf(offsets));
    } else {
      for (long offset : offsets) {
        tables.get(table, key(deadLetterQueue, offset)).ifPresent(row -> found.put(offset, row));
      }
    }
    return found;
  }

  /**
   * Returns the offsets of the range's resent, moved and purged dead letters, in ascending order.
   */
  static LongStream handled(Tables tables, QueueId deadLetterQueue, QueueBounds range) {
    return LongStream.concat(
            offsets(tables, TABLE, deadLetterQueue, range),
            offsets(tables, RemovedDeadLetters.TABLE, deadLetterQueue, range))
        .sorted()
        .distinct();
  }

  /**
   * Returns the range's offsets that have a row in the table, in ascending order. Reads the store.
   */
  static LongStream offsets(
      Tables tables, String table, QueueId deadLetterQueue, QueueBounds range) {
    return rows(tables, table, deadLetterQueue, range.min(), range.max())
        .mapToLong(row -> offsetOf(row.key()));
  }

  static Stream<TableRow> rows(
      Tables tables, String table, QueueId deadLetterQueue, long from, long end) {
    Optional<Bytes> after =
        from == 0 ? Optional.empty() : Optional.of(key(deadLetterQueue, from - 1));
    return TableScan.rows(
            tables,
            table,
            prefix(deadLetterQueue),
            after,
            Math.clamp(end - from, 0, PAGE_SIZE - 1) + 1)
        .takeWhile(row -> offsetOf(row.key()) < end);
  }

  static long offsetOf(Bytes key) {
    String text = key.asUtf8();
    return HexFormat.fromHexDigitsToLong(text, text.length() - OFFSET_DIGITS, text.length());
  }

  static QueueId queueOf(Bytes key) {
    String text = key.asUtf8();
    int end = text.length() - OFFSET_DIGITS - 1;
    int between = text.lastIndexOf('@', end - 1);
    return new QueueId(
        TopicNames.deadLetterOf(text.substring(0, between)),
        Integer.parseInt(text, between + 1, end, 10));
  }
}
