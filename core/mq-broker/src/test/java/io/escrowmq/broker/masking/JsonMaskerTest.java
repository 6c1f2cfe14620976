package io.escrowmq.broker.masking;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonMaskerTest {
  private static final List<String> SCALARS =
      List.of("1.10", "-0", "1e400", "true", "null", "\"\"", "\"张\\\"伟😀\"");
  private final JsonMasker masker = new JsonMasker(Set.of("payer.iban", "pin"));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"payer":{"iban":"DE1"},"iban":"x","amount":1.10} | {"payer":{"iban":"***"},"iban":"x","amount":1.10}
          {"a":[{"PAYER":[{"Iban":[1,{}]}]}]} | {"a":[{"PAYER":[{"Iban":"***"}]}]}
          {"p\\u0069n":1,"pin":2,"spin":3} | {"p\\u0069n":"***","pin":"***","spin":3}
          {"a":"<p><x:PIN>1</x:PIN></p>","b":"<p>1</p>"} | {"a":"***","b":"<p>1</p>"}
          {"a":"id=1&pin=2","b":"wrong pin"} | {"a":"***","b":"wrong pin"}
          {"payer.iban":null} | {"payer.iban":"***"}
          {"payload":"{\\"pin\\":1}"} | {"payload":"***"}
          """)
  void masksEverySpellingOfAField(String stored, String shown) {
    assertThat(masker.mask(stored)).contains(shown);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "4711",
        "\"4711\"",
        "<pin>1</pin>",
        "{\"pin\":1",
        "{}{\"pin\":1}",
        "{pin:1}",
        "{} pin"
      })
  void withholdsAnythingButOneObjectOrArray(String stored) {
    assertThat(masker.mask(stored)).isEmpty();
  }

  @Test
  void changesOnlyTheMaskedValuesOfRandomDocuments() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int i = 0; i < 1_000; i++) {
      Document document = container(random, 4);
      assertThat(masker.mask(document.stored())).as("seed %s", seed).contains(document.shown());
    }
  }

  @Tag("campaign")
  @FuzzTest
  void maskingTwiceChangesNothing(byte[] body) {
    Optional<String> masked = masker.mask(new String(body, UTF_8));
    assertThat(masked.flatMap(masker::mask)).isEqualTo(masked);
  }

  private record Document(String stored, String shown) {}

  private static Document container(Random random, int depth) {
    boolean object = random.nextBoolean();
    StringJoiner stored = new StringJoiner(",", object ? "{" : "[", object ? "}" : "]");
    StringJoiner shown = new StringJoiner(",", object ? "{" : "[", object ? "}" : "]");
    for (int i = random.nextInt(4); i > 0; i--) {
      String blank = " \n".repeat(random.nextInt(2));
      String name = object ? List.of("\"pin\":", "\"a\" :").get(random.nextInt(2)) : "";
      Document value = value(random, depth - 1);
      stored.add(name + blank + value.stored() + blank);
      shown.add(name + blank + (name.contains("pin") ? "\"***\"" : value.shown()) + blank);
    }
    return new Document(stored.toString(), shown.toString());
  }

  private static Document value(Random random, int depth) {
    String scalar = SCALARS.get(random.nextInt(SCALARS.size()));
    return depth > 0 && random.nextBoolean()
        ? container(random, depth)
        : new Document(scalar, scalar);
  }
}
