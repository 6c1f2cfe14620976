package io.escrowmq.database.store.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.database.store.history.LastCommitFile.Content;
import io.escrowmq.spi.storage.QueueId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The name and the bytes of the file, as {@code docs/internals/formats/jdbc.md} describes them. */
final class LastCommitFileTest {

  private static final String STORE = "bank.mq";
  private static final String NAME = "last-commit-0727985d-b8d4-3236-af71-b6a9b4706716";
  private static final String COMMIT_AND_QUEUES =
      "000000000000002a"
          + "0000000100000007"
          + "0000000000000009"
          + "0000019b76daa800"
          + "0004e8aea231"
          + "00000002"
          + "000000000000000f";
  private static final String VERSION_ONE = "01" + COMMIT_AND_QUEUES + "16ddf564";
  private static final String VERSION_TWO = "02" + COMMIT_AND_QUEUES + "93efe790";
  private static final Content CONTENT =
      new Content(
          new CommitMark(42, 4_294_967_303L, 9, 1_767_225_600_000L),
          Map.of(new QueueId("订1", 2), 15L));

  @TempDir Path directory;

  @Test
  void readsVersionOne() throws IOException {
    assertThat(read(HexFormat.of().parseHex(VERSION_ONE))).isEqualTo(CONTENT);
  }

  @Test
  void writesVersionOne() {
    new LastCommitFile(directory, STORE).write(CONTENT.mark(), CONTENT::ends);

    assertThat(directory.resolve(NAME)).hasBinaryContent(HexFormat.of().parseHex(VERSION_ONE));
  }

  @Test
  void ignoresALaterVersion() throws IOException {
    assertThat(read(HexFormat.of().parseHex(VERSION_TWO))).isEqualTo(Content.EMPTY);
  }

  /** The file is written without a sync, so a power cut can leave any part of it. */
  @Test
  void ignoresATruncatedOrZeroedFile() throws IOException {
    byte[] whole = HexFormat.of().parseHex(VERSION_ONE);
    for (int length = 0; length < whole.length; length++) {
      byte[] truncated = Arrays.copyOf(whole, length);

      assertThat(read(truncated)).isEqualTo(Content.EMPTY);
      assertThat(read(Arrays.copyOf(truncated, whole.length))).isEqualTo(Content.EMPTY);
    }
  }

  private Content read(byte[] bytes) throws IOException {
    Files.write(directory.resolve(NAME), bytes);
    return new LastCommitFile(directory, STORE).read();
  }
}
