package io.escrowmq.outbox;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The identity that a broker stores with a batch: a version byte, the holder, the heartbeat, and
 * the id and nonce of each row, as big-endian 64-bit numbers. A last pair has the negated time and
 * the previous sequence; earlier releases take that pair for a row that does not exist.
 *
 * @param holder the relay that has sent the batch
 * @param heartbeat the heartbeat of that relay's lease at that time
 * @param sentAtMs 0 for a batch of an earlier release
 * @param previousSequence that of the source's preceding batch, or {@link #NOT_KEPT}
 */
record BatchIdentity(
    long holder, long heartbeat, List<RowId> rows, long sentAtMs, long previousSequence) {
  /** Marks the batch of a relay that keeps no batches. */
  static final long NOT_KEPT = -1;

  private static final byte VERSION = 1;
  private static final int PAIR_BYTES = 2 * Long.BYTES;

  ByteBuffer encode() {
    ByteBuffer bytes = ByteBuffer.allocate(1 + PAIR_BYTES * (2 + rows.size()));
    bytes.put(VERSION).putLong(holder).putLong(heartbeat);
    rows.forEach(row -> bytes.putLong(row.id()).putLong(row.nonce()));
    if (sentAtMs != 0) {
      bytes.putLong(-sentAtMs).putLong(previousSequence);
    }
    return bytes.flip();
  }

  /** Decodes an identity. An empty buffer stands for a batch without rows. */
  static BatchIdentity decode(ByteBuffer encoded) {
    if (!encoded.hasRemaining()) {
      return new BatchIdentity(0, 0, List.of(), 0, NOT_KEPT);
    }
    ByteBuffer bytes = encoded.duplicate();
    if (bytes.get() != VERSION || !bytes.hasRemaining() || bytes.remaining() % PAIR_BYTES != 0) {
      throw new IllegalArgumentException(
          "the broker's last batch has an unknown format; upgrade escrowmq-outbox to the version of the other instances");
    }
    long holder = bytes.getLong();
    long heartbeat = bytes.getLong();
    List<RowId> rows = new ArrayList<>();
    while (bytes.hasRemaining()) {
      rows.add(new RowId(bytes.getLong(), bytes.getLong()));
    }
    if (rows.isEmpty() || rows.get(rows.size() - 1).id() >= 0) {
      return new BatchIdentity(holder, heartbeat, rows, 0, NOT_KEPT);
    }
    RowId trailer = rows.remove(rows.size() - 1);
    return new BatchIdentity(holder, heartbeat, rows, -trailer.id(), trailer.nonce());
  }

  /** Returns a number that distinguishes this batch from other batches; 0 without rows. */
  long fingerprint() {
    return rows.isEmpty() ? 0 : holder ^ rows.get(0).nonce();
  }
}
