package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.escrowmq.light.internal.JsonElement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonElementTest {

  @Test
  void rocketMqWritesNumbersAndObjectsAsKeys() {
    JsonElement json =
        JsonElement.parse(
            """
            {"addrs":{0:"a:1",12:"b"},"note":"{\\"x\\":1}:$1",
             "table":{{"broker":"a}:\\"","queueId":3}:17, {"queueId":4} : -1}}\
            """);

    assertThat(json.get("addrs").get("12").text()).isEqualTo("b");
    assertThat(json.get("note").text()).isEqualTo("{\"x\":1}:$1");
    assertThat(json.get("table").items())
        .map(it -> it.get("broker").text() + it.get("queueId").number() + "=" + it.text())
        .containsExactly("a}:\"3=17", "4=-1");
  }

  @Test
  void valuesKeepTheirSourceText() {
    List<String> values =
        List.of(
            "0",
            "-1.50E+3",
            "9".repeat(2_000),
            "true",
            "null",
            "NaN",
            "\"\"",
            "\"\\\\\\u00e4\uD83E\uDD8A\"",
            '"' + "x".repeat(100_000) + '"',
            "{ }",
            "[1 , {\"a\":[]}]");
    for (String blank : List.of("", " ", "\r\n\t")) {
      assertThat(
              JsonElement.rawItems(
                  "[" + blank + String.join(blank + "," + blank, values) + blank + "]"))
          .isEqualTo(values);
      for (String value : values) {
        String member = blank + ":" + blank + value + blank;
        assertThat(JsonElement.rawMembers("{\"a\"" + member + ",\"b\"" + member + "}").values())
            .containsExactly(value, value);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "[",
        "[1",
        "{",
        "{\"a\"",
        "{\"a\":",
        "{\"a\":}",
        "]",
        "{} {}",
        "{{}:",
        "{\"\\u0000\":1}"
      })
  void malformedTextIsRefused(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> JsonElement.parse(text));
  }
}
