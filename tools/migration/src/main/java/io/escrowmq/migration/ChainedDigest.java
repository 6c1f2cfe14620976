package io.escrowmq.migration;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/**
 * A resumable digest over the messages of a queue: SHA-256 over the previous digest and the next
 * record. The record's log position is excluded, because it is the only field that the target
 * assigns. Not thread-safe.
 */
final class ChainedDigest {

  /** Length of a digest. */
  static final int BYTES = 32;

  /** The digest before the first message. */
  static final Bytes START = Bytes.wrap(new byte[BYTES]);

  private final MessageDigest sha256 = HashFunctions.newSha256();

  /** Returns the digest after one more record, whose position field must be 0. */
  Bytes next(Bytes before, ByteBuffer record) {
    sha256.update(before.toArray());
    sha256.update(record.duplicate());
    return Bytes.wrap(sha256.digest());
  }

  /** Returns the digest after a stored message. */
  Bytes next(Bytes before, Message stored) {
    return next(before, stored.stamped(stored.queueOffset(), 0, stored.storeTimeMs()).bytes());
  }
}
