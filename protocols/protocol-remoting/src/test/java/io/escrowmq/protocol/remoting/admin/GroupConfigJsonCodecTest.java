package io.escrowmq.protocol.remoting.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.protocol.remoting.wire.JsonWriter;
import io.escrowmq.protocol.remoting.wire.LenientJsonParser;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetryPolicy;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class GroupConfigJsonCodecTest {

  @Test
  void refusesANumericSettingThatIsNotANumber() {
    assertThatThrownBy(() -> parse("{\"groupName\":\"g\",\"brokerId\":\"master\"}"))
        .isInstanceOf(ProtocolException.class)
        .hasMessageContaining("brokerId");
  }

  @Test
  void returnsTheSettingsThatTheServerIgnores() {
    GroupConfig group = parse("{\"groupName\":\"g\",\"brokerId\":3,\"consumeFromMinEnable\":true}");
    assertThat(JsonWriter.text(GroupConfigJsonCodec.json(group)))
        .contains("\"brokerId\":3", "\"consumeFromMinEnable\":true", "\"consumeTimeoutMinute\":15");
  }

  @Test
  void listsTheDefaultForAnInvalidStoredValue() {
    GroupConfig stored =
        new GroupConfig(
            "g",
            true,
            true,
            false,
            true,
            1,
            16,
            Map.of(),
            Map.of("brokerId", "master"),
            RetryPolicy.LEVELS);
    assertThat(JsonWriter.text(GroupConfigJsonCodec.json(stored))).contains("\"brokerId\":0");
  }

  private static GroupConfig parse(String json) {
    return GroupConfigJsonCodec.config(LenientJsonParser.object(json.getBytes(UTF_8), "the group"));
  }
}
