package io.escrowmq.flink;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random queries give the same rows as on Flink. {@code escrowmq.seed} is the first seed, and
 * {@code escrowmq.rounds} the number of queries.
 */
@Tag("campaign")
final class RandomQueriesTest {
  @TempDir private Path directory;

  @TestFactory
  Stream<DynamicTest> resultsEqualFlinks() {
    long first = Long.getLong("escrowmq.seed", new Random().nextInt());
    return LongStream.range(first, first + Integer.getInteger("escrowmq.rounds", 300))
        .mapToObj(seed -> DynamicTest.dynamicTest("seed " + seed, () -> compare(seed)));
  }

  private void compare(long seed) throws IOException {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    List<InputTable> tables = RandomTables.of(random);
    RandomQuery drawn = new RandomQuery(random);
    System.out.printf("seed %s: %s; %s%n", seed, String.join("; ", drawn.views), drawn.query);
    List<String> actual = new EscrowEngine(tables, random).run(drawn.views, drawn.query);
    ResultRows.assertEqual(
        "seed " + seed, actual, new FlinkEngine(directory, tables).run(drawn.views, drawn.query));
  }
}
