package io.escrowmq.broker.layouts;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.HoldId;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class KeyFilterTest {

  private static Stream<HoldId> ids(long seed, int count) {
    Random random = new Random(seed);
    return Stream.generate(() -> new HoldId(random.nextLong() | Long.MIN_VALUE, random.nextLong()))
        .limit(count);
  }

  @ParameterizedTest
  @CsvSource({"0, 1000, 0", "10000, 100000, 2", "10000, 10000, 300", "10000, 1000, 10000"})
  void noKnownKeyIsRuledOutAtAnyLoad(int keys, int maxBytes, int maxMistakes) {
    KeyFilter built = KeyFilter.build(() -> ids(1, keys), maxBytes);
    KeyFilter copy =
        KeyFilter.of(IntStream.range(0, KeyFilter.PAGES).mapToObj(built::page).toList());

    assertThat(ids(1, keys).filter(it -> !copy.mayContain(it))).isEmpty();
    assertThat(ids(2, 10_000).filter(copy::mayContain).count()).isLessThanOrEqualTo(maxMistakes);
  }
}
