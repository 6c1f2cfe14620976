package io.escrowmq.server.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.escrowmq.spi.storage.testkit.Seeds;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SizeParserTest {

  private static final int ROUNDS = 20_000;

  @ParameterizedTest
  @CsvSource({
    "100B, 100",
    "64KB, 65536",
    "64 kb, 65536",
    "16MB, 16777216",
    "10GB, 10737418240",
    "10GiB, 10737418240",
    "10Gi, 10737418240",
    "10g, 10737418240",
    "1TB, 1099511627776",
    "0, 0"
  })
  void readsWhatPeopleWrite(String text, long bytes) {
    assertThat(SizeParser.parse(text)).isEqualTo(bytes);
  }

  @ParameterizedTest
  @ValueSource(strings = {"10", " 1048576 ", "-1"})
  void aNumberAloneIsRefusedWithTheUnits(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> SizeParser.parse(text))
        .withMessageContaining("has no unit")
        .withMessageContaining(text.strip() + "MB");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "MB", "1.5GB", "1,5GB", "10 PB", "-5MB", "10MBs", "1 0MB", "99999999999TB"})
  void whatIsNoSizeIsRefused(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> SizeParser.parse(text))
        .withMessageContaining(text);
  }

  @Test
  void anySpellingMeansTheSame() {
    Random random = new Random(Seeds.seed("SizeTextTest"));
    for (int round = 0; round < ROUNDS; round++) {
      long count = random.nextInt(1, 100_000);
      int power = random.nextInt(5);
      String unit =
          power == 0 ? "b" : "kmgt".charAt(power - 1) + random(random, "", "b", "i", "ib");
      String text =
          random(random, "", " ")
              + count
              + random(random, "", " ", "\t")
              + (random.nextBoolean() ? unit : unit.toUpperCase(Locale.ROOT));
      assertThat(SizeParser.parse(text)).as(text).isEqualTo(count << (10 * power));
    }
  }

  private static String random(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
