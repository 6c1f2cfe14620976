package io.escrowmq.spring.boot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.streams.Format;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests that keys are encoded to the same bytes with Spring Boot 3 and 4. The tests of the other
 * starter expect the same texts.
 */
final class StreamsJsonTest {
  record Sale(
      String shop,
      BigDecimal amount,
      Instant at,
      LocalDate day,
      DayOfWeek weekday,
      Duration took,
      Optional<String> coupon,
      Map<String, Double> weights,
      Till till) {}

  record Cents(long cents) {}

  /** A class that is not a record, and whose fields are not in alphabetical order. */
  static final class Till {
    public int row = 2;
    public int floor = 1;
  }

  @Test
  void valuesHaveTheseBytes() {
    Format<Sale> json = Format.json(Sale.class);
    Sale sale =
        new Sale(
            "Zürich",
            new BigDecimal("1.50"),
            Instant.parse("2026-12-24T10:00:00.123Z"),
            LocalDate.of(2026, 12, 24),
            DayOfWeek.THURSDAY,
            Duration.ofSeconds(90),
            Optional.of("x"),
            Map.of("b", 0.1, "a", 2.0),
            new Till());

    assertThat(new String(json.encode(sale), UTF_8))
        .isEqualTo(
            """
            {"shop":"Zürich","amount":1.50,"at":"2026-12-24T10:00:00.123Z","day":"2026-12-24",\
            "weekday":"THURSDAY","took":"PT1M30S","coupon":"x","weights":{"a":2.0,"b":0.1},\
            "till":{"floor":1,"row":2}}\
            """);
    assertThat(json.decode(json.encode(sale))).usingRecursiveComparison().isEqualTo(sale);
  }

  @Test
  void noNumberIsGuessed() {
    Format<Cents> json = Format.json(Cents.class);
    assertThat(json.decode("{\"cents\":5,\"more\":1}".getBytes(UTF_8))).isEqualTo(new Cents(5));
    for (String bad : List.of("{}", "{\"cents\":null}", "{\"cents\":1.5}", "{\"cents\":1}{}")) {
      assertThatThrownBy(() -> json.decode(bad.getBytes(UTF_8)), bad)
          .isInstanceOf(RuntimeException.class);
    }
  }
}
