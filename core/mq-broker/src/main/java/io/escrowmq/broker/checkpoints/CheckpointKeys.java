package io.escrowmq.broker.checkpoints;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import java.util.HexFormat;

/**
 * The row keys of the table {@code inbox-checkpoints}: a kind, the group, and a database or queue.
 */
enum CheckpointKeys {
  /** A {@link CheckpointRow}. */
  LAST("last@"),
  /** The {@link GroupPositions} before a database's first checkpoint. */
  FIRST("first@"),
  /** The name of the application that has last joined with the database of a saga step. */
  APPLICATION("application@"),
  /** Marks a dead-letter handler whose newest member shares the inbox of the handled group. */
  SHARED("shared@"),
  /** A dead letter that a restored sender may repeat; see {@link RepeatedLetterRows}. */
  LETTER("letter@"),
  /** The {@link QueueResets} of a queue. */
  RESETS("resets@"),
  /** The {@link QueueLags} of a queue. */
  LAG("lag@"),

  /** The end of a queue's replay. */
  REPLAY("replay@"),
  /** An outbox source that is not confirmed since the group's return; see {@link SenderChecks}. */
  SENDER("sender@"),
  /** The last rebuild of a group; see {@link RebuildService}. */
  REBUILD("rebuild@"),
  /** The state of a {@link VerifiedDatabase}. */
  VERIFIED("verified@"),
  /** A row that a {@link VerifiedDatabase} must have. */
  EXPECTED("expected@");

  static final String TABLE = "inbox-checkpoints";
  private static final int HASH_BYTES = 16;

  private final String kind;

  CheckpointKeys(String kind) {
    this.kind = kind;
  }

  static String groupOf(Bytes key) {
    return key.asUtf8().split("@", -1)[1];
  }

  /** Returns the queue in a key of {@link #of(String, QueueId)}. */
  static QueueId queueOf(Bytes key) {
    String[] parts = key.asUtf8().split("@", -1);
    return new QueueId(parts[2], Integer.parseInt(parts[3]));
  }

  Bytes prefix() {
    return Bytes.utf8(kind);
  }

  Bytes prefix(String group) {
    return Bytes.utf8(kind + group + "@");
  }

  Bytes of(String group, QueueId queue) {
    return Bytes.utf8(kind + group + "@" + queue.topic() + "@" + queue.queue());
  }

  Bytes of(String group, String rest) {
    return Bytes.utf8(kind + group + "@" + rest);
  }

  Bytes of(CheckpointRequest request) {
    byte[] hash = HashFunctions.sha256(request.broker() + "/" + request.tenant());
    return Bytes.utf8(kind + request.group() + "@" + HexFormat.of().formatHex(hash, 0, HASH_BYTES));
  }
}
