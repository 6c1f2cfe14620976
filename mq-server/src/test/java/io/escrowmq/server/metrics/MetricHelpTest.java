package io.escrowmq.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the help texts of the metrics of all storage engines, since one server exposes only one
 * engine's.
 */
final class MetricHelpTest {

  private static final Pattern FIGURE =
      Pattern.compile(
          "(?:(?:figures|statistics)\\.put\\(|Map\\.of\\(|,)\\s*\"([a-z]+(?:-[a-z]+)*)\",");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "storage-commitlog/src/main/java/io/escrowmq/storage/commitlog/CommitLogMaintenance.java",
        "storage-commitlog/src/main/java/io/escrowmq/storage/commitlog/views/LogViews.java",
        "storage-jdbc/src/main/java/io/escrowmq/storage/jdbc/JdbcMaintenance.java",
        "storage-rocksdb/src/main/java/io/escrowmq/storage/rocksdb/RocksDbMaintenance.java",
        "storage-rocksdb/src/main/java/io/escrowmq/storage/rocksdb/RocksDbDatabase.java"
      })
  void eachFigureOfAnEngineSaysWhatItIs(String source) throws IOException {
    String code = Files.readString(Path.of("..", source));
    List<String> figures =
        FIGURE.matcher(code).results().map((MatchResult it) -> it.group(1)).toList();
    assertThat(figures).isNotEmpty();
    MetricHelp help = new MetricHelp();
    assertThat(figures)
        .allSatisfy(it ->
            assertThat(help.of("escrowmq_storage_" + it.replace('-', '_'))).as(it).isNotEmpty());
  }
}
