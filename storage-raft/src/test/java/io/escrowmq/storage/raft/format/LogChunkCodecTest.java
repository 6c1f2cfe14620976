package io.escrowmq.storage.raft.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.escrowmq.storage.commitlog.replica.LogChunk.Frames;
import io.escrowmq.storage.commitlog.replica.LogChunk.Segment;
import io.escrowmq.storage.commitlog.replica.LogChunk.Step;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Members of two versions must read each other's entries, and notice every damaged one. */
final class LogChunkCodecTest {

  /** Made by hand from the table in {@link LogChunkCodec}. */
  private static final String GOLDEN =
      "454d5101d4f11687"
          + "0102030405060708"
          + "0000000000000003"
          + "0000000000001000"
          + "000000000000206c"
          + "0100000004cafebabe"
          + "0200000000000020000000000000010000"
          + "01000000020bad";

  private static final LogChunk PIECE =
      new LogChunk(
          0x0102030405060708L,
          3,
          4096,
          8300,
          List.of(frames("cafebabe"), new Segment(8192, 65536), frames("0bad")));

  @Test
  void writesTheBytesOfTheTable() {
    assertThat(HexFormat.of().formatHex(LogChunkCodec.encode(PIECE).array())).isEqualTo(GOLDEN);
    assertThat(LogChunkCodec.decode(bytes(GOLDEN))).isEqualTo(PIECE);
  }

  @Test
  void readsAnyPieceAgain() {
    Random random = new Random(Seeds.seed("PieceCodecTest"));
    for (int i = 0; i < 500; i++) {
      LogChunk piece = piece(random);
      ByteBuffer entry = LogChunkCodec.encode(piece);

      assertThat(LogChunkCodec.decode(entry)).isEqualTo(piece);
      assertThat(entry.position()).as("decoding leaves the entry alone").isZero();
    }
  }

  @Test
  void noticesEveryChangedByteAndEveryLostOne() {
    for (int i = 0; i < GOLDEN.length() / 2; i++) {
      ByteBuffer changed = bytes(GOLDEN);
      changed.put(i, (byte) (changed.get(i) ^ 0x10));
      assertThatThrownBy(() -> LogChunkCodec.decode(changed))
          .isInstanceOf(StorageException.Corrupt.class);

      ByteBuffer shorter = bytes(GOLDEN).limit(i);
      assertThatThrownBy(() -> LogChunkCodec.decode(shorter))
          .isInstanceOf(StorageException.Corrupt.class);
    }
  }

  private static LogChunk piece(Random random) {
    List<Step> steps = new ArrayList<>();
    for (int i = random.nextInt(5); i > 0; i--) {
      if (random.nextInt(4) == 0) {
        steps.add(new Segment(random.nextLong() >>> 1, 1 + random.nextInt(1 << 30)));
      } else {
        byte[] frames = new byte[1 + random.nextInt(300)];
        random.nextBytes(frames);
        steps.add(new Frames(ByteBuffer.wrap(frames)));
      }
    }
    long from = random.nextLong() >>> 2;
    return new LogChunk(
        random.nextLong(), random.nextLong() >>> 1, from, from + random.nextInt(999), steps);
  }

  private static Frames frames(String hex) {
    return new Frames(bytes(hex));
  }

  private static ByteBuffer bytes(String hex) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(hex));
  }
}
