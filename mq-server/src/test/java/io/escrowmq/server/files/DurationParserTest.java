package io.escrowmq.server.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.escrowmq.spi.storage.testkit.Seeds;
import java.time.Duration;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DurationParserTest {

  private static final int ROUNDS = 20_000;
  private static final String[] UNITS = {"d", "h", "m", "s", "ms"};
  private static final long[] UNIT_MS = {86_400_000, 3_600_000, 60_000, 1_000, 1};

  @ParameterizedTest
  @CsvSource({
    "500ms, PT0.5S",
    "10 s, PT10S",
    "' 10S\t', PT10S",
    "1h30m, PT1H30M",
    "1 H 30 Min, PT1H30M",
    "72h, PT72H",
    "7d, P7D",
    "7 days, P7D",
    "+6s, PT6S",
    "2 hours 1 minute 5 sec 3 ms, PT2H1M5.003S",
    "250us, PT0.00025S",
    "PT1H30M, PT1H30M",
    "p7d, P7D",
    "0, PT0S"
  })
  void readsWhatPeopleWrite(String text, Duration meant) {
    assertThat(DurationParser.parse(text)).isEqualTo(meant);
  }

  @ParameterizedTest
  @ValueSource(strings = {"72", "1", " 10 ", "+5", "-5", "007"})
  void aNumberAloneIsRefusedWithTheUnits(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> DurationParser.parse(text))
        .withMessageContaining("has no unit")
        .withMessageContaining(text.strip() + "ms, " + text.strip() + "s, ")
        .withMessageContaining(text.strip() + "h");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "h",
        "+",
        "(5s",
        "1 0s",
        "1.5h",
        "1,5h",
        "30m1h",
        "1h1h",
        "1h30",
        "10 fortnights",
        "-5s",
        "99999999999d",
        "99999999999999999999s",
        "P",
        "1h 30 m x",
        "2 weeks"
      })
  void whatIsNoDurationIsRefusedWithAnExample(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> DurationParser.parse(text))
        .withMessageContaining("72h");
  }

  /** All spellings of a duration parse to the same value, and a text without units is refused. */
  @Test
  void anySpellingMeansTheSame() {
    Random random = new Random(Seeds.seed("DurationTextTest"));
    for (int round = 0; round < ROUNDS; round++) {
      StringBuilder text = new StringBuilder(blanks(random));
      long meantMs = 0;
      for (int unit = 0; unit < UNITS.length; unit++) {
        if (random.nextBoolean()) {
          int count = random.nextInt(1, 1000);
          meantMs += count * UNIT_MS[unit];
          text.append(count).append(blanks(random)).append(cased(UNITS[unit], random));
          text.append(blanks(random));
        }
      }
      if (meantMs > 0) {
        assertThat(DurationParser.parse(text.toString())).as("%s", text).hasMillis(meantMs);
        String bare = text.toString().replaceAll("[^0-9]", "");
        assertThatIllegalArgumentException().isThrownBy(() -> DurationParser.parse(bare));
      }
    }
  }

  private static String blanks(Random random) {
    return " ".repeat(random.nextInt(3));
  }

  private static String cased(String unit, Random random) {
    return random.nextBoolean() ? unit : unit.toUpperCase(Locale.ROOT);
  }
}
