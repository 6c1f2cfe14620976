package io.escrowmq.flink;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** The queries in {@code nexmark.sql} give the same rows as on Flink. */
@Tag("campaign")
final class NexmarkTest {
  private static final String ARRIVALS =
      "CREATE TABLE arrivals (bidder BIGINT, ts TIMESTAMP(3) METADATA FROM 'arrived', WATERMARK FOR ts AS ts - INTERVAL '1' SECOND) WITH ('topic' = 'bid')";

  @TempDir private Path directory;

  @TestFactory
  Stream<DynamicTest> resultsEqualFlinks() throws IOException {
    List<InputTable> tables = new NexmarkTables(new Random(1)).tables();
    FlinkEngine flink = new FlinkEngine(directory, tables);
    List<String> queries =
        Stream.of(Files.readString(Path.of("src/test/resources/nexmark.sql")).split("\n\n", -1))
            .skip(1)
            .toList();
    assertThat(queries).hasSize(19);
    return queries.stream()
        .map(query ->
            DynamicTest.dynamicTest(
                name(query),
                () -> {
                  List<String> actual =
                      new EscrowEngine(tables, new Random(1))
                          .run(
                              query.contains("TABLE arrivals") ? List.of(ARRIVALS) : List.of(),
                              query);
                  assertThat(actual).isNotEmpty();
                  ResultRows.assertEqual(
                      name(query), actual, flink.run(List.of(), forFlink(query)));
                }));
  }

  private static String name(String query) {
    return query.substring("-- ".length(), query.indexOf(':'));
  }

  /**
   * Flink's files have no arrival times and support no lookups. The labels never change, so a plain
   * join is equivalent.
   */
  private static String forFlink(String query) {
    return query
        .replace("TABLE arrivals", "TABLE bid_by_arrival")
        .replace("FOR SYSTEM_TIME AS OF PROCTIME()", "");
  }
}
