package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.internal.payload.RequiredPrimitives;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** JSON that equals the library's own still lacks the zeros that the library omits. */
final class RequiredPrimitivesTest {

  /** Stands for Jackson's annotation, which is recognized by its simple name. */
  @Retention(RetentionPolicy.RUNTIME)
  public @interface JsonProperty {
    String value();
  }

  record Debit(String note, long cents) {}

  record Order(long cents, Debit debit) {}

  record Swapped(@JsonProperty("amount") long cents, @JsonProperty("cents") String note) {}

  private static Optional<String> missing(String json, Object value) {
    String text = json.replace('\'', '"');
    return RequiredPrimitives.missing(text, value, text);
  }

  @Test
  void aZeroWithAMemberIsPresent() {
    assertThat(missing("{'note':'a','cents':0}", new Debit("a", 0))).isEmpty();
    assertThat(missing("{'Note':'a','Cents':0}", new Debit("a", 0))).isEmpty();
    assertThat(missing("{'cents':0,'debit':{'cents':0}}", new Order(0, new Debit(null, 0))))
        .isEmpty();
  }

  @Test
  void anOmittedZeroIsMissing() {
    Debit zero = new Debit("a", 0);

    assertThat(missing("{'note':'a'}", zero).orElseThrow()).contains("[cents]");
    assertThat(missing("{'note':'a'}", Optional.of(zero)).orElseThrow()).contains("[cents]");
    assertThat(missing("[{'note':'a'}]", new Debit[] {zero}).orElseThrow()).contains("[cents]");
  }

  @Test
  void theNameOfAnOmittedZeroElsewhereIsNoMember() {
    assertThat(missing("{'x\\'cents':'a'}", new Debit("a", 0)).orElseThrow()).contains("[cents]");
    assertThat(missing("{'cents':'a'}", new Swapped(0, "a")).orElseThrow()).contains("[cents]");
    assertThat(missing("{'debit':{'cents':1}}", new Order(0, new Debit(null, 1))).orElseThrow())
        .contains("[cents]");
    assertThat(missing("{'cents':1,'debit':{}}", new Order(1, new Debit(null, 0))).orElseThrow())
        .contains("[debit.cents]");
  }
}
