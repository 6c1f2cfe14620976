package io.escrowmq.broker.letters;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.messages.MessageStateMachine.Handling;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Resend;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Target;
import io.escrowmq.spi.protocol.letters.MessageDesk.Event;
import io.escrowmq.spi.protocol.letters.MessageDesk.Step;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;

/**
 * Encodes the rows of {@link FailedMessages}; see {@code docs/internals/formats/broker-tables.md}.
 * Names of groups and topics cannot contain the separator {@code @}. Stateless; no I/O.
 */
final class FailedMessageRows {

  /** A row for each dead letter that was resent, or closed by a reset. */
  static final String RESENDS = "dead-letter-resends";

  /**
   * A row for each moved or purged dead letter, because messages can be deleted only from the start
   * of a queue. The row lasts until its queue is truncated.
   */
  static final String REMOVALS = "dead-letter-removals";

  /**
   * A row for each moved, purged or expired dead letter, for as long as its original can exist, so
   * that the message does not appear as consumed. The rows are grouped by topic and day.
   */
  static final String HISTORY = "dead-letter-history";

  /**
   * A row for each retry or resend that its group must not receive, because a message cannot be
   * deleted from the middle of a retry queue, and a row with the cause for its original. Also the
   * {@link HandlerRecord}s.
   */
  static final String CANCELLATIONS = "cancelled-retries";

  private static final byte VERSION = 1;
  private static final byte TO_GROUP = 0;
  private static final byte TO_TOPIC = 1;
  private static final int RESEND_HEADER_BYTES = 1 + Long.BYTES + 1;
  private static final int MAX_OPERATOR_LENGTH = 200;
  private static final int MAX_TEXT_LENGTH = 500;
  private static final int HASH_BYTES = 16;

  private FailedMessageRows() {}

  /** The key of {@link #RESENDS} and {@link #REMOVALS}. */
  record LetterKey(QueueId queue, long offset) {

    static LetterKey of(Message letter) {
      return new LetterKey(letter.queueId(), letter.queueOffset());
    }

    static LetterKey of(TableRow row) {
      String[] parts = row.key().asUtf8().split("@", -1);
      return new LetterKey(
          new QueueId(TopicNames.deadLetterOf(parts[0]), Integer.parseInt(parts[1])),
          HexFormat.fromHexDigitsToLong(parts[2]));
    }

    static String prefix(QueueId queue) {
      return TopicNames.groupOf(queue.topic()) + "@" + queue.queue() + "@";
    }

    Bytes bytes() {
      return Bytes.utf8(prefix(queue) + HexFormat.of().toHexDigits(offset));
    }

    Mutation removal() {
      return new Mutation.Put(REMOVALS, bytes(), Bytes.EMPTY);
    }

    Mutation resend(Resend resend) {
      byte[] text =
          (shortened(resend.operator(), MAX_OPERATOR_LENGTH).replace('\0', ' ')
                  + '\0'
                  + shortened(resend.reason(), MAX_TEXT_LENGTH).replace('\0', ' '))
              .getBytes(UTF_8);
      byte target = resend.target() == Target.GROUP ? TO_GROUP : TO_TOPIC;
      ByteBuffer value = ByteBuffer.allocate(RESEND_HEADER_BYTES + text.length);
      value.put(VERSION).putLong(resend.atMs()).put(target).put(text);
      return new Mutation.Put(RESENDS, bytes(), Bytes.wrap(value.array()));
    }
  }

  static Resend decodeResend(TableRow row) {
    ByteBuffer value = ByteBuffer.wrap(row.value().toArray());
    byte format = value.get();
    if (format != VERSION) {
      throw new IllegalStateException(
          "a row of the table %s has format %s, but this server supports only format 1"
              .formatted(RESENDS, format));
    }
    long atMs = value.getLong();
    Target target = value.get() == TO_GROUP ? Target.GROUP : Target.TOPIC;
    String text = UTF_8.decode(value).toString();
    int end = text.indexOf('\0');
    return new Resend(atMs, target, text.substring(0, end), text.substring(end + 1));
  }

  /** The rows in {@link #HISTORY} of one topic's messages that became dead letters on one day. */
  record TopicDay(String topic, long day) {

    static TopicDay of(TableRow row) {
      String[] parts = row.key().asUtf8().split("@", -1);
      return new TopicDay(parts[0], Long.parseLong(parts[1]));
    }

    String prefix() {
      return topic + "@" + day + "@";
    }

    Bytes key(String group, Message message) {
      byte[] hash = HashFunctions.sha256(group + "@" + message.uniqueKey().orElse(""));
      return Bytes.utf8(prefix() + HexFormat.of().formatHex(hash, 0, HASH_BYTES));
    }
  }

  /**
   * A value of {@link #HISTORY}.
   *
   * @param group empty if the row does not name it
   * @param queue the original's queue, or -1 if the row does not name it
   * @param replayed whether a later reset has moved the group before the original
   */
  record Removal(Step step, boolean moved, String group, int queue, long offset, boolean replayed) {

    /**
     * Returns the row of a dead letter.
     *
     * @param target the topic to which the dead letter is moved; empty for a purge or an expiry
     */
    static Mutation put(Bytes key, Message letter, String target, boolean expired) {
      ByteWriter value = header(letter, target, expired);
      OriginalReference.in(letter)
          .filter(it -> !MessageOrigin.isRetryOrDeadLetter(it.queue().topic()))
          .ifPresent(it -> value.number(it.queue().queue()).number(it.offset()));
      return new Mutation.Put(HISTORY, key, Bytes.wrap(value.toArray()));
    }

    private static ByteWriter header(Message letter, String target, boolean expired) {
      return new ByteWriter()
          .int8(VERSION)
          .int64(letter.storeTimeMs())
          .number(letter.reconsumeTimes())
          .text(target)
          .bool(expired)
          .text(TopicNames.groupOf(letter.topic()));
    }

    static Mutation putReplayed(TableRow row) {
      byte[] value = new ByteWriter().raw(row.value().toArray()).bool(true).toArray();
      return new Mutation.Put(HISTORY, row.key(), Bytes.wrap(value));
    }

    static Removal of(TableRow row) {
      return read(ByteReader.ofRow("a removed dead letter", row.value().toArray()));
    }

    private static Removal read(ByteReader in) {
      int _ = in.rowVersion(VERSION);
      long atMs = in.int64();
      int attempts = (int) in.number();
      String target = in.text();
      String removal = target.isEmpty() ? "was later purged" : "was later moved to " + target;
      boolean expired = in.hasMore() && in.bool();
      return new Removal(
          new Step(
              Event.DEAD, atMs, attempts, "the dead letter " + (expired ? "has expired" : removal)),
          !target.isEmpty(),
          in.hasMore() ? in.text() : "",
          in.hasMore() ? (int) in.number() : -1,
          in.hasMore() ? in.number() : -1,
          in.hasMore() && in.bool());
    }
  }

  /**
   * A value of {@link #HISTORY} with the steps of a dead letter. The value begins like a replayed
   * {@link Removal}, so the scans of this and of earlier releases only delete the row.
   *
   * @param original the queue and offset of the original; empty if unknown
   */
  record LoggedSteps(String original, List<Step> steps) {

    /** Returns the prefix of the rows that belong to the key of a {@link Removal}. */
    static Bytes prefix(Bytes key) {
      return Bytes.utf8(key.asUtf8() + "/");
    }

    Mutation put(Bytes key, Message letter, long atMs) {
      ByteWriter value =
          Removal.header(letter, "", false)
              .number(0)
              .number(0)
              .bool(true)
              .text(original)
              .list(
                  steps,
                  (it, out) ->
                      out.text(it.event().name())
                          .int64(it.atMs())
                          .int32(it.attempt())
                          .text(shortened(it.detail(), 2 * MAX_TEXT_LENGTH))
                          .text(it.failure().exceptionClass())
                          .text(it.failure().exceptionMessage()));
      String id = letter.queueOffset() + "/" + atMs + "/" + steps.getLast().event();
      return new Mutation.Put(
          HISTORY, Bytes.utf8(prefix(key).asUtf8() + id), Bytes.wrap(value.toArray()));
    }

    static LoggedSteps of(TableRow row) {
      ByteReader in = ByteReader.ofRow("the steps of a dead letter", row.value().toArray());
      Removal _ = Removal.read(in);
      return new LoggedSteps(
          in.text(),
          in.list(it ->
              new Step(
                  Event.valueOf(it.text()),
                  it.int64(),
                  it.int32(),
                  it.text(),
                  new ConsumerFailure(it.text(), it.text()))));
    }
  }

  /** The key of {@link #CANCELLATIONS}. */
  record MessageKey(String kind, String group, QueueId queue, long offset) {
    static final String COPY = "c@";
    static final String ORIGINAL = "o@";
    static final String HANDLED = "h@";

    static MessageKey ofCopy(QueueId retryQueue, long offset) {
      return new MessageKey(COPY, TopicNames.groupOf(retryQueue.topic()), retryQueue, offset);
    }

    static MessageKey ofOriginal(String group, OriginalReference original) {
      return new MessageKey(ORIGINAL, group, original.queue(), original.offset());
    }

    static MessageKey ofHandled(String group, QueueId queue, long offset) {
      return new MessageKey(HANDLED, group, queue, offset);
    }

    static MessageKey of(Bytes key) {
      String[] parts = key.asUtf8().split("@", -1);
      return new MessageKey(
          parts[0] + "@",
          parts[1],
          new QueueId(parts[2], Integer.parseInt(parts[3])),
          HexFormat.fromHexDigitsToLong(parts[4]));
    }

    String prefix() {
      return kind + group + "@" + queue.topic() + "@" + queue.queue() + "@";
    }

    Bytes bytes() {
      return Bytes.utf8(prefix() + HexFormat.of().toHexDigits(offset));
    }

    Mutation put(Bytes value) {
      return new Mutation.Put(CANCELLATIONS, bytes(), value);
    }

    Mutation delete() {
      return new Mutation.Delete(CANCELLATIONS, bytes());
    }
  }

  /**
   * The end of a message's retries. The operator and the reason may be empty.
   *
   * @param superseded whether a newer value of the key has ended the retries; otherwise a reset has
   */
  record Cancellation(boolean superseded, long atMs, String operator, String reason) {

    static Cancellation of(TableRow row) {
      ByteReader in = ByteReader.ofRow("a cancelled retry", row.value().toArray());
      int _ = in.rowVersion(VERSION);
      return new Cancellation(in.bool(), in.int64(), in.text(), in.text());
    }

    Bytes encode() {
      return Bytes.wrap(
          new ByteWriter()
              .int8(VERSION)
              .bool(superseded)
              .int64(atMs)
              .text(shortened(operator, MAX_TEXT_LENGTH))
              .text(shortened(reason, MAX_TEXT_LENGTH))
              .toArray());
    }
  }

  /**
   * The handler that has a message's dead letter. The record is stored for the letter and for its
   * original, before the handler's offset or the letter can be lost, and before a reset.
   */
  record HandlerRecord(String handler, Handling handling) {

    static HandlerRecord of(TableRow row) {
      ByteReader in = ByteReader.ofRow("a handled message", row.value().toArray());
      int _ = in.rowVersion(VERSION);
      return new HandlerRecord(in.text(), in.bool() ? Handling.DONE : Handling.PENDING);
    }

    boolean isDone() {
      return handling == Handling.DONE;
    }

    Bytes encode() {
      return Bytes.wrap(new ByteWriter().int8(VERSION).text(handler).bool(isDone()).toArray());
    }
  }

  private static String shortened(String text, int maxLength) {
    return text.substring(0, Math.min(maxLength, text.length()));
  }
}
