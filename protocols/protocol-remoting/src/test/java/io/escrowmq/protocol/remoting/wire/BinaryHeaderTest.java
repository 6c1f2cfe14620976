package io.escrowmq.protocol.remoting.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The binary header's decoder returns what its encoder was given. */
final class BinaryHeaderTest {
  private static final long SEED = Long.getLong("escrowmq.seed", 1);
  private static final FrameLimits LIMITS = FrameLimits.DEFAULT;

  /** Letters in and around the range of a send, interned strings, zeros and non-ASCII text. */
  private static final List<String> PIECES =
      List.of(
          "",
          "",
          "a",
          "b",
          "n",
          "o",
          "`",
          "A",
          "\0",
          "0",
          "true",
          "topic",
          "ü",
          "東京",
          "\uFFFD",
          "\uD83D\uDE00",
          "x".repeat(300));

  private final Random random = new Random(SEED);

  @Test
  void randomHeadersSurviveARoundTrip() {
    for (int i = 0; i < 2_000; i++) {
      RemotingCommand command = command();
      RemotingCommand decoded = BinaryHeaderDecoder.decode(encoded(command), LIMITS);
      assertThat(decoded).as("seed %d", SEED).isEqualTo(command);
      // The reverse comparison looks the fields up instead of iterating over them.
      assertThat(command).as("seed %d", SEED).isEqualTo(decoded);
    }
  }

  @Test
  void everyTruncatedHeaderIsRefused() {
    for (int i = 0; i < 5; i++) {
      ByteBuf whole = encoded(command());
      for (int length = 0; length < whole.readableBytes(); length++) {
        ByteBuf truncated = whole.slice(0, length);
        assertThatThrownBy(() -> BinaryHeaderDecoder.decode(truncated, LIMITS))
            .isInstanceOf(ProtocolException.class);
      }
    }
  }

  @Test
  void aSingleByteThatIsNotUtf8IsRefused() {
    ByteBuf header =
        encoded(RemotingCommand.request(310, 1, false, Map.of("a", "x"), HeaderEncoding.BINARY));
    header.setByte(header.writerIndex() - 1, 0xE4);
    assertThatThrownBy(() -> BinaryHeaderDecoder.decode(header, LIMITS))
        .hasMessageContaining("a field value is not valid UTF-8");
  }

  @Test
  void theLastValueOfARepeatedNameWins() {
    HeaderFields fields = new HeaderFields();
    for (String value : List.of("first", "last")) {
      fields.set("b", value);
      fields.set("topic", value);
    }
    assertThat(fields).isEqualTo(Map.of("b", "last", "topic", "last"));
  }

  private RemotingCommand command() {
    Map<String, String> fields = new HashMap<>();
    for (int i = random.nextInt(12); i > 0; i--) {
      fields.put(text(), text());
    }
    String remark = text();
    return new RemotingCommand(
        random.nextInt(1_000),
        ClientLanguage.JAVA,
        random.nextInt(1 << 16),
        random.nextInt(),
        random.nextInt(),
        remark.isEmpty() ? null : remark,
        fields,
        HeaderEncoding.BINARY);
  }

  private String text() {
    return PIECES.get(random.nextInt(PIECES.size()))
        + (random.nextBoolean() ? "" : PIECES.get(random.nextInt(PIECES.size())));
  }

  private static ByteBuf encoded(RemotingCommand command) {
    ByteBuf out = Unpooled.buffer();
    BinaryHeaderEncoder.encode(command, out);
    return out;
  }
}
