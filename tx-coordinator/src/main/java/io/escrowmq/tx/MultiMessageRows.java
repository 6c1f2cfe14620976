package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.tx.requests.TxHandle;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The rows that record which messages belong to a multi-message transaction. Both kinds of rows are
 * deleted with the decision. The layout is big-endian and is drawn in {@code
 * docs/formats/transaction-attributes.md}:
 *
 * <ul>
 *   <li>the register row: the key is int64 a, int64 b of the handle; the value is the int8 format
 *       version. Adding a message rewrites this row, so the row's version in the store shows
 *       whether a decision saw all messages;
 *   <li>one row per message: the key is int64 a, int64 b, int32 sequence; the value is int8
 *       version, int64 deliver at, int32 queue, 16 bytes digest, then the topic in UTF-8.
 * </ul>
 */
record MultiMessageRows(Storage storage) {

  static final String TABLE = "tx-joint";

  private static final byte VERSION = 1;
  private static final int DIGEST_BYTES = 16;
  private static final int FIXED_BYTES = 1 + Long.BYTES + Integer.BYTES + DIGEST_BYTES;
  private static final int MEMBER_KEY_BYTES = HoldId.BYTES + Integer.BYTES;

  record Member(QueueId queue, long deliverAtMs, Bytes digest) {

    Bytes encode() {
      byte[] topic = queue.topic().getBytes(UTF_8);
      return Bytes.wrap(
          ByteBuffer.allocate(FIXED_BYTES + topic.length)
              .put(VERSION)
              .putLong(deliverAtMs)
              .putInt(queue.queue())
              .put(digest.toArray())
              .put(topic)
              .array());
    }

    private static Member decode(Bytes value) {
      ByteBuffer in = ByteBuffer.wrap(value.toArray());
      byte version = in.get();
      if (version != VERSION) {
        throw new IllegalStateException(
            ("a message of a multi-message transaction was added by a newer version of this"
                    + " software (row version %s, supported up to %s): start that version to decide"
                    + " it")
                .formatted(version, VERSION));
      }
      long deliverAtMs = in.getLong();
      int queue = in.getInt();
      byte[] digest = new byte[DIGEST_BYTES];
      in.get(digest);
      return new Member(
          new QueueId(UTF_8.decode(in).toString(), queue), deliverAtMs, Bytes.wrap(digest));
    }
  }

  /**
   * The messages that were added to a transaction.
   *
   * @param version the version of the register row, read before the members
   */
  record Register(long version, SortedMap<Integer, Member> members) {}

  static Bytes registerKey(TxHandle transaction) {
    return TransactionStateMachine.rowKey(transaction.holdId());
  }

  static Bytes registerValue() {
    return Bytes.wrap(new byte[] {VERSION});
  }

  static Bytes memberKey(TxHandle transaction, int sequence) {
    return Bytes.wrap(
        ByteBuffer.allocate(MEMBER_KEY_BYTES)
            .putLong(transaction.a())
            .putLong(transaction.b())
            .putInt(sequence)
            .array());
  }

  /**
   * Returns the version of the register row, which is {@code Require.ABSENT} before the first
   * addition. Blocks.
   */
  long version(TxHandle transaction) {
    return storage.tables().get(TABLE, registerKey(transaction)).map(TableRow::version).orElse(0L);
  }

  /** Returns the message with the sequence number, if it was added. Blocks. */
  Optional<Member> member(TxHandle transaction, int sequence) {
    return storage
        .tables()
        .get(TABLE, memberKey(transaction, sequence))
        .map(row -> Member.decode(row.value()));
  }

  /**
   * Reads the register row's version, and then the messages. The result has all messages of that
   * version, and possibly some that were added later. Blocks.
   */
  Register read(TxHandle transaction) {
    long version = version(transaction);
    SortedMap<Integer, Member> members = new TreeMap<>();
    List<TableRow> rows =
        storage
            .tables()
            .scan(
                TABLE,
                registerKey(transaction),
                Optional.of(registerKey(transaction)),
                JointServices.MAX_MESSAGES + 1);
    for (TableRow row : rows) {
      ByteBuffer key = ByteBuffer.wrap(row.key().toArray());
      members.put(key.getInt(HoldId.BYTES), Member.decode(row.value()));
    }
    return new Register(version, members);
  }
}
