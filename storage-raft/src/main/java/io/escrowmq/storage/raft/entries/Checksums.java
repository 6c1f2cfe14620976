package io.escrowmq.storage.raft.entries;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Computes the checksums of the Raft engine's files and log chunks. */
public final class Checksums {
  private Checksums() {}

  /** Returns the CRC-32C of the remaining bytes of the buffers, and consumes those bytes. */
  public static int crc32c(ByteBuffer... parts) {
    CRC32C crc = new CRC32C();
    for (ByteBuffer part : parts) {
      crc.update(part);
    }
    return (int) crc.getValue();
  }
}
