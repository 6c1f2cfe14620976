package io.escrowmq.spi.storage.batch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** The light client has a codec of its own, whose tests compare with the same bytes. */
final class RecordBatchGoldenTest {

  @Test
  void theBuilderWritesTheGoldenBytes() throws IOException {
    String hex = Files.readString(Path.of("src/test/resources/record-batch.hex"));
    RecordBatchBuilder builder =
        RecordBatchBuilder.withSequentialIds(1_000, "01020304050607081112131415161700");
    builder.add(0, 1_000, "", UTF_8.encode("one"));
    builder.add(0, 1_005, "TAGS\u0001eu\u0002", UTF_8.encode("two!"));
    builder.add(0, 999, "", UTF_8.encode(""));

    assertThat(builder.build())
        .isEqualTo(ByteBuffer.wrap(HexFormat.of().parseHex(hex.replaceAll("\\s", ""))));
  }
}
