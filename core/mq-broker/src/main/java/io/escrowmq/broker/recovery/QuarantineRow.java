package io.escrowmq.broker.recovery;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The record of a message that a group has passed without receiving it.
 *
 * @param orderingHash of the message's topic and ordering key; {@link #UNORDERED} without a key
 * @param reports the reports that list the message while it is quarantined, beginning with the
 *     cause
 */
public record QuarantineRow(
    State state,
    QuarantinedMessage message,
    long orderingHash,
    List<RecoveryId> reports,
    long changedAtMs) {

  public static final long UNORDERED = 0;

  private static final int FORMAT = 1;
  private static final String PREFIX = "message@";

  /** The outcome for the message so far. */
  public enum State {
    HELD,
    /** The group has been returned to the message. */
    RELEASED,
    /** The group has finished the released message. */
    DELIVERED,
    DISCARDED,
    /** The sender has sent the message again, and the group receives that copy. */
    SENT_AGAIN
  }

  public long offset() {
    return message.offset();
  }

  public QuarantineRow withState(State changed, long nowMs) {
    return new QuarantineRow(changed, message, orderingHash, reports, nowMs);
  }

  /** Returns the record of an undelivered message whose debit may exist, which is reported. */
  public QuarantineRow discardedWithDebit(long nowMs) {
    return new QuarantineRow(
        State.DISCARDED,
        message.withReason(QuarantinedMessage.Reason.SENDER_UNKNOWN),
        orderingHash,
        reports,
        nowMs);
  }

  /** Whether later messages with the same ordering key must wait. */
  public boolean blocksKey() {
    return state == State.HELD
        && orderingHash != UNORDERED
        && message.reason() != QuarantinedMessage.Reason.NO_TRANSACTION;
  }

  /** Returns the row of one message. Blocks. */
  public static Optional<QuarantineRow> find(
      Tables tables, String group, QueueId queue, long offset) {
    return tables
        .get(QuarantineDecisionTable.TABLE, key(group, queue, offset))
        .map(QuarantineRow::decode);
  }

  /** Returns a queue's rows from an offset. Later pages are read on demand. */
  public static Stream<List<QuarantineRow>> pages(
      Tables tables, String group, QueueId queue, long fromOffset, int pageSize) {
    return TableScan.pages(
            tables,
            QuarantineDecisionTable.TABLE,
            Bytes.utf8(prefix(group, queue)),
            fromOffset == 0 ? Optional.empty() : Optional.of(key(group, queue, fromOffset - 1)),
            pageSize)
        .map(page -> page.stream().map(QuarantineRow::decode).toList());
  }

  private static String prefix(String group, QueueId queue) {
    return PREFIX + group + "@" + queue.topic() + "@" + queue.queue() + "@";
  }

  private static Bytes key(String group, QueueId queue, long offset) {
    return Bytes.utf8(prefix(group, queue) + HexFormat.of().toHexDigits(offset));
  }

  private Bytes key() {
    return key(message.group(), message.queue(), offset());
  }

  public Mutation put() {
    ByteWriter out = new ByteWriter().int8(FORMAT).text(state.name());
    message.writeTo(out);
    out.int64(orderingHash)
        .texts(reports.stream().map(RecoveryId::text).toList())
        .number(changedAtMs);
    return new Mutation.Put(QuarantineDecisionTable.TABLE, key(), Bytes.wrap(out.toArray()));
  }

  public Mutation delete() {
    return new Mutation.Delete(QuarantineDecisionTable.TABLE, key());
  }

  static QuarantineRow decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("a quarantined message", row.value().toArray(), FORMAT);
    return new QuarantineRow(
        RecoveryRows.constant(in, State.class),
        QuarantinedMessage.read(in),
        in.int64(),
        in.texts().stream().map(RecoveryId::new).toList(),
        in.number());
  }
}
