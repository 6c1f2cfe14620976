package io.escrowmq.broker.recovery;

import io.escrowmq.broker.recovery.RecoveryEvent.Closure;
import io.escrowmq.broker.recovery.RecoveryEvents.ListedHold;
import io.escrowmq.broker.recovery.RecoveryEvents.ListedMessage;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Encodes the rows of recovery reports. A key is the report's id, a letter for the row's type, and
 * a suffix.
 */
final class RecoveryRows {

  static final String REPORTS_TABLE = "recovery-reports";
  static final char HEADER = 'H';
  static final char CLOSURE = 'C';

  /**
   * An empty row that is written with every change of details, so that its version validates cached
   * counts.
   */
  static final char REVISION = 'V';

  static final String DETAILS_TABLE = "recovery-details";
  static final char REPAIR = 'R';
  static final char PERIOD = 'P';
  static final char MESSAGE = 'M';

  /** An empty row for a message that has left the list, because its sender has sent it again. */
  static final char SENT_AGAIN = 'S';

  /** An empty row for a queue that a group is reading again. */
  static final char REPLAY = 'Q';

  static final char UNCHECKED = 'U';
  static final char HELD = 'W';
  static final char DECISION = 'D';

  private static final int FORMAT = 1;

  /** Keeps a full batch of rows below the size limit of a batch. */
  private static final int MAX_TEXT_LENGTH = 1000;

  private static final int MAX_ID_LENGTH_IN_KEY = 256;

  private RecoveryRows() {}

  static String digest(String... parts) {
    byte[] hash = HashFunctions.sha256(new ByteWriter().texts(List.of(parts)).toArray());
    return HexFormat.of().formatHex(hash, 0, RecoveryId.LENGTH / 2);
  }

  static Bytes key(RecoveryId id, char type) {
    return key(id, type, "");
  }

  private static Bytes key(RecoveryId id, char type, String suffix) {
    return Bytes.utf8(id.text() + type + suffix);
  }

  static Bytes messageKey(RecoveryId id, String messageId) {
    return key(id, MESSAGE, shortened(messageId));
  }

  static Bytes sentAgainKey(RecoveryId id, String messageId) {
    return key(id, SENT_AGAIN, shortened(messageId));
  }

  private static String shortened(String messageId) {
    return messageId.length() <= MAX_ID_LENGTH_IN_KEY ? messageId : digest(messageId);
  }

  static Bytes stepKey(RecoveryId id, char type, String step) {
    return key(id, type, digest(step));
  }

  /** The copies that a group has quarantined of one message have adjacent keys. */
  static Bytes heldKey(RecoveryId id, QuarantinedMessage it) {
    return key(id, HELD, heldMessageOf(it) + digest(it.queue() + "@" + it.offset()));
  }

  static String heldMessageOf(QuarantinedMessage it) {
    return digest(it.group(), it.messageId());
  }

  static Bytes heldMessageOf(TableRow row) {
    return Bytes.utf8(suffixOf(row).asUtf8().substring(0, RecoveryId.LENGTH));
  }

  static Bytes keyAfterHeld(RecoveryId id, String heldMessage) {
    return key(id, HELD, shortened(heldMessage) + "~");
  }

  static RecoveryId idOf(TableRow row) {
    return new RecoveryId(row.key().asUtf8().substring(0, RecoveryId.LENGTH));
  }

  static char typeOf(TableRow row) {
    return row.key().asUtf8().charAt(RecoveryId.LENGTH);
  }

  static Bytes suffixOf(TableRow row) {
    return Bytes.utf8(row.key().asUtf8().substring(RecoveryId.LENGTH + 1));
  }

  static Mutation.Put revision(RecoveryId id) {
    return new Mutation.Put(REPORTS_TABLE, key(id, REVISION), Bytes.EMPTY);
  }

  static Mutation.Put put(RecoveryReport it) {
    return reportRow(
        key(it.id(), HEADER),
        writer()
            .text(it.kind().name())
            .text(it.subject())
            .text(it.name())
            .number(it.fromMs())
            .number(it.toMs())
            .number(it.noticedAtMs()));
  }

  static Mutation.Put put(RecoveryId id, Closure it) {
    return reportRow(
        key(id, CLOSURE),
        writer()
            .text(it.event())
            .number(it.atMs())
            .text(it.user())
            .text(bounded(it.reason()))
            .number(it.periods())
            .number(it.messages()));
  }

  static Mutation.Put put(RecoveryId id, RepairKind repair, String step, long count) {
    return detailRow(
        key(id, REPAIR, digest(repair.name(), step)), writer().text(repair.name()).number(count));
  }

  static Mutation.Put put(RecoveryId id, UnrepairedPeriod it) {
    return detailRow(
        key(id, PERIOD, digest(it.subject(), Long.toString(it.fromMs()), it.reason())),
        writer()
            .text(bounded(it.subject()))
            .number(it.fromMs())
            .number(it.toMs())
            .text(bounded(it.reason())));
  }

  static Mutation.Put put(RecoveryId id, ListedMessage listed) {
    UnresolvedMessage it = listed.message();
    return detailRow(
        messageKey(id, it.messageId()),
        writer()
            .number(listed.shard())
            .text(it.messageId())
            .text(it.topic())
            .text(bounded(it.keys()))
            .number(it.queue())
            .number(it.offset())
            .number(it.storedAtMs())
            .text(it.contentHash())
            .text(it.reason().name()));
  }

  static Mutation.Put put(RecoveryId id, ListedHold listed) {
    ByteWriter out = writer().number(listed.shard());
    listed.message().writeTo(out);
    return detailRow(heldKey(id, listed.message()), out);
  }

  static ListedHold held(TableRow row) {
    ByteReader in = reader(row);
    return new ListedHold(in.count(), QuarantinedMessage.read(in));
  }

  static Mutation.Put put(
      RecoveryId id, QuarantineDecision.Action action, String step, long count) {
    return detailRow(stepKey(id, DECISION, step), writer().text(action.name()).number(count));
  }

  static Map.Entry<QuarantineDecision.Action, Long> decision(TableRow row) {
    ByteReader in = reader(row);
    return Map.entry(constant(in, QuarantineDecision.Action.class), in.number());
  }

  /** A count of messages, with the offset at which the counting continues. */
  record Tally(long count, long nextOffset) {}

  static Mutation.Put put(Bytes key, Tally tally) {
    return detailRow(key, writer().number(tally.count()).number(tally.nextOffset()));
  }

  static Tally tally(TableRow row) {
    ByteReader in = reader(row);
    return new Tally(in.number(), in.number());
  }

  private static Mutation.Put reportRow(Bytes key, ByteWriter value) {
    return new Mutation.Put(REPORTS_TABLE, key, Bytes.wrap(value.toArray()));
  }

  private static Mutation.Put detailRow(Bytes key, ByteWriter value) {
    return new Mutation.Put(DETAILS_TABLE, key, Bytes.wrap(value.toArray()));
  }

  static RecoveryReport report(TableRow row) {
    ByteReader in = reader(row);
    return new RecoveryReport(
        idOf(row),
        constant(in, RecoveryKind.class),
        in.text(),
        in.text(),
        in.number(),
        in.number(),
        in.number());
  }

  static Closure closure(TableRow row) {
    ByteReader in = reader(row);
    return new Closure(in.text(), in.number(), in.text(), in.text(), in.number(), in.number());
  }

  static Map.Entry<RepairKind, Long> repair(TableRow row) {
    ByteReader in = reader(row);
    return Map.entry(constant(in, RepairKind.class), in.number());
  }

  static UnrepairedPeriod period(TableRow row) {
    ByteReader in = reader(row);
    return new UnrepairedPeriod(in.text(), in.number(), in.number(), in.text());
  }

  static ListedMessage message(TableRow row) {
    ByteReader in = reader(row);
    return new ListedMessage(
        in.count(),
        new UnresolvedMessage(
            in.text(),
            in.text(),
            in.text(),
            (int) in.number(),
            in.number(),
            in.number(),
            in.text(),
            constant(in, UnresolvedMessage.Reason.class)));
  }

  static String bounded(String text) {
    return text.length() <= MAX_TEXT_LENGTH ? text : text.substring(0, MAX_TEXT_LENGTH) + "...";
  }

  private static ByteWriter writer() {
    return new ByteWriter().int8(FORMAT);
  }

  private static ByteReader reader(TableRow row) {
    return ByteReader.ofRow("a recovery report", row.value().toArray(), FORMAT);
  }

  static <E extends Enum<E>> E constant(ByteReader in, Class<E> type) {
    try {
      return Enum.valueOf(type, in.text());
    } catch (IllegalArgumentException e) {
      throw in.malformed(String.valueOf(e.getMessage()));
    }
  }
}
