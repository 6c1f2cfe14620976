package io.escrowmq.broker.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Pins the stored bytes of topics and consumer groups. */
final class ConfigRowFormatTest {
  private static final String GROUP_SETTINGS =
      "0000000000000007 05 00000001 ffffffff 00000001 000161 000162 00000000";

  private static TableRow row(String hex) {
    return new TableRow(
        Bytes.utf8("n"), Bytes.wrap(HexFormat.of().parseHex(hex.replace(" ", ""))), 1);
  }

  private static GroupConfig group(RetryPolicy policy) {
    return new GroupConfig(
        "n", true, false, true, false, 1, -1, Map.of("a", "b"), Map.of(), policy);
  }

  @Test
  void topicAttributesAreSortedAndInModifiedUtf8() {
    TopicConfig topic = new TopicConfig("n", 2, 3, 6, 1, true, Map.of("b", "\0", "a", ""));
    TableRow row =
        row("01 00000002 00000003 00000006 00000001 01 00000002 000161 0000 000162 0002c080");
    assertThat(TopicCodec.value(topic)).isEqualTo(row.value());
    assertThat(TopicCodec.decode(row))
        .as("every write queue is readable")
        .isEqualTo(new TopicConfig("n", 3, 3, 6, 1, true, topic.attributes()));
  }

  @Test
  void groupWithEachRetryPolicy() {
    Map.of(
            RetryPolicy.LEVELS,
            "00",
            new RetryPolicy.Exponential(1000, 4096, 2),
            "01 00000000000003e8 0000000000001000 0000000000000002",
            new RetryPolicy.Customized(List.of(1000L, 4096L)),
            "02 00000002 00000000000003e8 0000000000001000")
        .forEach((policy, hex) -> {
          TableRow row = row("03" + GROUP_SETTINGS + hex);
          assertThat(GroupCodec.value(group(policy), 7)).isEqualTo(row.value());
          assertThat(GroupCodec.decode(row)).isEqualTo(group(policy));
        });
  }

  @Test
  void groupsOfEarlierVersionsAreRead() {
    assertThat(GroupCodec.decode(row("01 0000000000000007")))
        .isEqualTo(GroupConfig.of("n", GroupCodec.USE_BROKER_RETRIES));
    assertThat(GroupCodec.decode(row("02" + GROUP_SETTINGS))).isEqualTo(group(RetryPolicy.LEVELS));
  }

  @Test
  void newerRowsAreRejected() {
    assertThatThrownBy(() -> TopicCodec.decode(row("02"))).hasMessageContaining("newer server");
    assertThatThrownBy(() -> GroupCodec.decode(row("04"))).hasMessageContaining("newer server");
  }
}
