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
  /** The {@link QueueResets} of a queue. */
  RESETS("resets@"),
  /** The end of a queue's replay. */
  REPLAY("replay@");

  static final String TABLE = "inbox-checkpoints";
  private static final int HASH_BYTES = 16;

  private final String kind;

  CheckpointKeys(String kind) {
    this.kind = kind;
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

  Bytes of(CheckpointRequest request) {
    byte[] hash = HashFunctions.sha256(request.broker() + "/" + request.tenant());
    return Bytes.utf8(kind + request.group() + "@" + HexFormat.of().formatHex(hash, 0, HASH_BYTES));
  }
}
