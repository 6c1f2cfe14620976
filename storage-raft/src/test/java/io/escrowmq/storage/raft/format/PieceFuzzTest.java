package io.escrowmq.storage.raft.format;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.spi.storage.StorageException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Assertions;

/**
 * Arbitrary bytes must either be rejected, or decode to a log chunk that encodes to the same bytes.
 */
final class PieceFuzzTest {

  @FuzzTest(maxDuration = "60s")
  void entry(byte[] bytes) {
    check(ByteBuffer.wrap(bytes));
  }

  /**
   * Adds a valid magic number and checksum, so that the random bytes reach the rest of the decoder.
   */
  @FuzzTest(maxDuration = "60s")
  void body(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    check(
        ByteBuffer.allocate(8 + bytes.length)
            .put(new byte[] {'E', 'M', 'Q', 1})
            .putInt((int) crc.getValue())
            .put(bytes)
            .flip());
  }

  private static void check(ByteBuffer entry) {
    try {
      Assertions.assertEquals(entry, LogChunkCodec.encode(LogChunkCodec.decode(entry)));
    } catch (StorageException.Corrupt expected) {
      Assertions.assertNotNull(expected.getMessage());
    }
  }
}
