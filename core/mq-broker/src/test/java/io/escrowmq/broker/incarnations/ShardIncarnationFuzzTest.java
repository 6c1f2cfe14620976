package io.escrowmq.broker.incarnations;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.broker.RowFuzzer;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The texts that clients present, and the stored history. */
final class ShardIncarnationFuzzTest {
  private static final String SHARD = "0123456789abcdef";

  private final RowFuzzer<List<ShardIncarnation>> histories =
      new RowFuzzer<>(row -> ShardIncarnation.decode(row.value()), ShardIncarnation::encode);

  @FuzzTest(maxDuration = "60s")
  void decode(byte[] bytes) {
    histories.check(bytes);
  }

  @FuzzTest(maxDuration = "60s")
  void anyTextIsAnIncarnationOrUnknown(FuzzedDataProvider data) {
    check(SHARD + data.consumeRemainingAsString());
  }

  @Test
  void incarnationsSurviveTheirEncodings() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    List<ShardIncarnation> all =
        Stream.generate(() -> new ShardIncarnation(random.nextLong(), random.nextLong()))
            .limit(200)
            .toList();
    assertThat(ShardIncarnation.decode(ShardIncarnation.encode(all)))
        .as("seed %s", seed)
        .isEqualTo(all);
    histories.checkMutationsOf(all.subList(0, 3));
    for (ShardIncarnation one : all) {
      assertThat(ShardIncarnation.parse(SHARD, one.text(SHARD))).contains(one);
      char[] changed = one.text(SHARD).toCharArray();
      changed[random.nextInt(changed.length)] = (char) random.nextInt(256);
      check(new String(changed));
    }
  }

  private static void check(String text) {
    ShardIncarnation.parse(SHARD, text)
        .ifPresent(it -> assertThat(it.text(SHARD)).isEqualToIgnoringCase(text));
  }
}
