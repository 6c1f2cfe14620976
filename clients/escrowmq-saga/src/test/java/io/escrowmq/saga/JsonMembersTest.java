package io.escrowmq.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonMembersTest {
  @Test
  void valuesKeepTheirSourceTextAtAnyDepth() {
    String deep = "[".repeat(500) + "]".repeat(500);
    String object = "{\"x\" : [\"}\\\"\", null], \"y\":{}}";
    assertThat(JsonMembers.of(" {\"a\": -1.50E+3 ,\"b\":" + object + ",\"c\":" + deep + "} ").raw())
        .isEqualTo(Map.of("a", "-1.50E+3", "b", object, "c", deep));
    assertThat(JsonMembers.of("{ }").raw()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "[]", "{", "{\"a\":}", "{\"a\":[1", "{\"a\":\"b}", "{} x"})
  void otherTextIsRejected(String text) {
    assertThatThrownBy(() -> JsonMembers.of(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("saga");
  }
}
