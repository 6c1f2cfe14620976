package io.escrowmq.json.reader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigInteger;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class JsonObjectTest {

  private static final JsonObject.ErrorFactory ERRORS =
      (kind, message) -> new IllegalArgumentException(kind + " " + message);

  private static final Map<String, Object> MEMBERS =
      Map.of(
          "quoted",
          "7",
          "number",
          7,
          "flag",
          "true",
          "huge",
          BigInteger.TEN.pow(30),
          "fraction",
          1.5);

  private final JsonObject strict = JsonObject.strict("the body", MEMBERS, ERRORS);
  private final JsonObject lenient = JsonObject.lenient("the body", MEMBERS, ERRORS);

  @Test
  void onlyALenientObjectConvertsBetweenTypes() {
    assertThat(lenient.intOr("quoted", 0)).isEqualTo(7);
    assertThat(lenient.text("number")).isEqualTo("7");
    assertThat(lenient.flag("flag")).isTrue();

    assertThatThrownBy(() -> strict.intOr("quoted", 0))
        .hasMessageContainingAll("STRUCTURE", "'quoted'");
    assertThatThrownBy(() -> strict.text("number"))
        .hasMessageContainingAll("STRUCTURE", "'number'");
    assertThatThrownBy(() -> strict.flag("flag")).hasMessageContainingAll("STRUCTURE", "'flag'");
  }

  @Test
  void numbersAreNeitherRoundedNorTruncated() {
    assertThat(strict.number("number", 0, 7, 7)).isEqualTo(7);
    assertThat(strict.number("absent", -1, 0, 9)).isEqualTo(-1);

    assertThatThrownBy(() -> strict.number("number", 0, 0, 6))
        .hasMessageContainingAll("VALUE", "0 to 6");
    assertThatThrownBy(() -> strict.numberOr("huge", 0)).hasMessageContaining("VALUE");
    assertThatThrownBy(() -> strict.numberOr("fraction", 0)).hasMessageContaining("STRUCTURE");
  }

  @Test
  void anUnreadMemberIsRefusedWithTheNearestName() {
    JsonObject step = JsonObject.strict("the step", Map.of("pivto", true), ERRORS);
    assertThat(step.flag("pivot")).isFalse();
    assertThat(step.flag("together")).isFalse();

    assertThatThrownBy(step::rejectUnknownMembers)
        .hasMessage("STRUCTURE the step has the unknown member 'pivto'; expected: pivot");
  }
}
