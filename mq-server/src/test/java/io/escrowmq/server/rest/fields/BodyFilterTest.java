package io.escrowmq.server.rest.fields;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.server.rest.ApiException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class BodyFilterTest {
  private static final String JSON =
      """
      {"payer":{"iban":"DE89","name":"M\\u00fcller O'Neil"},"amount":9007199254740993.10,"fee":"0.30",
       "items":[{"n":1},{"n":9}],"tags":["a","b"],"note":null,"ok":true,"a.b":1,"day":"2026-12-28"}
      """;
  private static final String XML =
      """
      <d:Doc xmlns:d="urn:x"><Tx><Amt Ccy="EUR"> 10.50 </Amt><Nm>A &amp; <![CDATA[B]]></Nm></Tx></d:Doc>
      """;

  private static Optional<Boolean> matches(String condition, String body) {
    return BodyFilter.parse(condition).matches(UTF_8.encode(body));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        " payer.iban = 'DE89' ",
        "payer.name='Müller O''Neil'",
        "amount = 9007199254740993.1",
        "fee = 0.3 and fee > 0 and fee != -1",
        "items.n = 9",
        "$.payer.iban = 'DE89' AND $.iban IS NULL",
        "tags IN ('x', 'b')",
        "note IS NULL AND other IS NULL AND payer IS NOT NULL",
        "ok = TRUE",
        "\"a.b\" = 1",
        "day BETWEEN '2026-12-01' AND '2026-12-31'",
        "NOT fee = 1",
        "ok = true OR fee = 1 AND fee = 2",
        "payer.iban STARTSWITH 'DE' AND payer.iban NOT ENDSWITH 'DE'"
      })
  void matchesJson(String condition) {
    assertThat(matches(condition, JSON)).contains(true);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "iban = 'DE89'",
        "payer = 'DE89'",
        "amount = 9007199254740993.11",
        "items.n BETWEEN 2 AND 8",
        "other <> 1",
        "NOT other = 1",
        "payer.iban <> 1",
        "(ok = true OR fee = 1) AND fee = 2",
        "payer.iban CONTAINS 'de'"
      })
  void doesNotMatchJson(String condition) {
    assertThat(matches(condition, JSON)).contains(false);
  }

  @Test
  void readsXml() {
    assertThat(matches("Doc.Tx.Amt = 10.5 AND Amt.@Ccy = 'EUR' AND Nm = 'A & B'", XML))
        .contains(true);
    assertThat(matches("Doc.Amt = 10.5", XML)).contains(false);
    assertThat(BodyFilter.parse("Amt > 10").matches(StandardCharsets.UTF_16.encode(XML)))
        .contains(true);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "a=1", "{\"a\":1", "<a>1</b>", "<!DOCTYPE a [<!ENTITY e '1'>]><a>&e;</a>"})
  void otherBodiesHaveNoResult(String body) {
    assertThat(matches("a = 1", body)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a = DE89|5",
        "a = \"x\"|5",
        "a = 1,50|6",
        "a = 1.000.000|5",
        "a LIKE 1|3",
        "a[0] = 1|2",
        "(a = 1|7",
        "a = NULL|5"
      })
  void anErrorHasItsPosition(String condition, int position) {
    assertThatThrownBy(() -> BodyFilter.parse(condition))
        .hasMessageContaining("character " + position + ":");
  }

  @Test
  void comparisonsAreThoseOfBigDecimal() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int i = 0; i < 200; i++) {
      BigDecimal literal = BigDecimal.valueOf(random.nextLong(), random.nextInt(-3, 25));
      int sign = random.nextInt(-1, 2);
      String body = "{\"a\":" + literal.add(BigDecimal.valueOf(sign, 30)) + "}";
      Map.of(
              "=", sign == 0, "<>", sign != 0, "<", sign < 0, "<=", sign <= 0, ">", sign > 0, ">=",
              sign >= 0)
          .forEach((operator, expected) ->
              assertThat(matches("a" + operator + literal, body))
                  .as("seed %s: %s", seed, body)
                  .contains(expected));
    }
  }

  @Tag("campaign")
  @FuzzTest(maxDuration = "60s")
  void anyInputIsEvaluatedOrRefused(byte[] input) {
    var _ = BodyFilter.parse("a.b > 1 OR a = 'x'").matches(ByteBuffer.wrap(input));
    try {
      assertThat(matches(new String(input, UTF_8), JSON)).isPresent();
    } catch (ApiException e) {
      assertThat(e).hasMessageContaining("'where'");
    }
  }
}
