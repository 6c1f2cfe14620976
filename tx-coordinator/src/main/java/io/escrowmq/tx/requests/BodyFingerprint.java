package io.escrowmq.tx.requests;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * The length and checksums of a message body. Tells a retried half message from a different message
 * that the same producer group sends with the same unique key.
 *
 * @param length the length in bytes
 * @param crc32 the CRC-32 checksum
 * @param crc32c the CRC-32C checksum
 */
public record BodyFingerprint(int length, int crc32, int crc32c) {

  public static BodyFingerprint of(ByteBuffer body) {
    return of(body, sum(new CRC32(), body));
  }

  /** Returns the fingerprint of a body whose CRC-32 is already known. */
  public static BodyFingerprint of(ByteBuffer body, int crc32) {
    return new BodyFingerprint(body.remaining(), crc32, sum(new CRC32C(), body));
  }

  private static int sum(Checksum checksum, ByteBuffer body) {
    checksum.update(body.duplicate());
    return (int) checksum.getValue();
  }
}
