package io.escrowmq.broker.messages;

import static io.escrowmq.broker.messages.PropertyTrimmer.DROPPED;
import static io.escrowmq.spi.storage.MessageFormat.MAX_PROPERTIES_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.MessageProperties;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which properties a copy loses when they exceed the size limit. */
final class PropertyTrimmerTest {
  @Test
  void aTextAtTheLimitIsUnchanged() {
    Map<String, String> full = Map.of("p", "x".repeat(MAX_PROPERTIES_BYTES - 3));
    assertThat(trim(full)).isEqualTo(full);
  }

  @Test
  void systemPropertiesOutlastSmallerPropertiesOfTheApplication() {
    Map<String, String> system = Map.of("UNIQ_KEY", "K".repeat(32), "RETRY_TOPIC", "orders");
    Map<String, String> all = new HashMap<>(system);
    for (int i = 0; i < 3_000; i++) {
      all.put("你好" + i, "v");
    }
    Map<String, String> kept = trim(all);
    assertThat(kept).containsAllEntriesOf(system).hasSizeGreaterThan(2_500);
    assertThat(kept.get(DROPPED)).endsWith("...");
  }

  @Test
  void aHugeSystemPropertyIsDroppedFirstAndExtendsTheList() {
    assertThat(trim(Map.of("KEYS", "ä".repeat(16_400), "shop", "7", DROPPED, "note")))
        .isEqualTo(Map.of("shop", "7", DROPPED, "note KEYS"));
  }

  @Test
  void theOriginOutlastsSmallerProperties() {
    assertThat(trim(Map.of("EMQ_STREAM_INPUTS", "t ".repeat(15_000), "TAGS", "x".repeat(3_000))))
        .containsOnlyKeys("EMQ_STREAM_INPUTS", DROPPED);
  }

  @Test
  void anOriginalTopicThatDiffersFromTheRetryTopicIsKept() {
    Map<String, String> origins = Map.of("RETRY_TOPIC", "%DLQ%h", "DLQ_ORIGIN_TOPIC", "orders");
    Map<String, String> all = new HashMap<>(origins);
    all.put("p", "x".repeat(MAX_PROPERTIES_BYTES - 30));

    assertThat(trim(all)).containsAllEntriesOf(origins);
  }

  @Test
  void overriddenValuesAreRemovedBeforeAnyProperty() {
    String once = MessageProperties.append("", "p", "x".repeat(20_000));
    assertThat(PropertyTrimmer.trim(once + once, "%DLQ%g")).isEqualTo(once);
  }

  private static Map<String, String> trim(Map<String, String> properties) {
    String text = PropertyTrimmer.trim(MessageProperties.format(properties), "%DLQ%g");
    assertThat(text.getBytes(UTF_8).length).isLessThanOrEqualTo(MAX_PROPERTIES_BYTES);
    return MessageProperties.parse(text);
  }
}
