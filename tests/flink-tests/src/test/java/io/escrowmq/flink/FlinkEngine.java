package io.escrowmq.flink;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.functions.ScalarFunction;
import org.apache.flink.types.Row;
import org.apache.flink.types.RowKind;

/** Runs queries in streaming mode on Flink's mini cluster. The inputs are files. */
public final class FlinkEngine {
  private final TableEnvironment environment =
      TableEnvironment.create(
          Configuration.fromMap(
              Map.of(
                  "parallelism.default",
                  "1",
                  "table.local-time-zone",
                  "UTC",
                  "rest.bind-address",
                  "127.0.0.1",
                  "jobmanager.bind-host",
                  "127.0.0.1",
                  "taskmanager.bind-host",
                  "127.0.0.1")));

  /** The Java function of Nexmark's query 14. Flink requires a public class. */
  public static final class Occurrences extends ScalarFunction {
    private static final long serialVersionUID = 1L;

    public Long eval(String text, String letter) {
      return text.chars().filter(it -> it == letter.charAt(0)).count();
    }
  }

  FlinkEngine(Path directory, List<InputTable> tables) throws IOException {
    environment.createTemporarySystemFunction("occurrences", Occurrences.class);
    for (InputTable table : tables) {
      Path file =
          Files.write(
              directory.resolve(table.name() + ".json"),
              table.rows().stream().map(InputTable.InputRow::json).toList());
      // Flink emits watermarks by its clock. A long delay keeps the results independent of that
      // clock.
      environment.executeSql(
          table.definition("'10' HOUR")
              + " WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'json', 'json.timestamp-format.standard' = 'ISO-8601')"
                  .formatted(file.toUri()));
    }
  }

  /** Returns the sorted rows that remain after all retractions. */
  List<String> run(List<String> views, String query) {
    views.forEach(environment::executeSql);
    List<String> rows = new ArrayList<>();
    Iterator<Row> changes = environment.executeSql(query).collect();
    boolean retracts = false;
    while (changes.hasNext()) {
      Row change = changes.next();
      retracts |= change.getKind() == RowKind.UPDATE_BEFORE;
      if (change.getKind() == RowKind.UPDATE_AFTER && !retracts) {
        removeUpdatedRow(change, rows);
      }
      apply(change, rows);
    }
    Collections.sort(rows);
    return rows;
  }

  /**
   * For a top 1 with several ORDER BY columns, Flink 2.2 emits updates without retractions. The
   * first column of these queries is their key.
   */
  private static void removeUpdatedRow(Row update, List<String> rows) {
    List<String> earlier =
        rows.stream().filter(it -> it.startsWith(update.getField(0) + " | ")).toList();
    assertThat(earlier).as("the row that %s replaces", update).hasSize(1);
    rows.removeAll(earlier);
  }

  private static void apply(Row change, List<String> rows) {
    String text =
        ResultRows.text(IntStream.range(0, change.getArity()).mapToObj(change::getField).toList());
    if (change.getKind() == RowKind.INSERT || change.getKind() == RowKind.UPDATE_AFTER) {
      rows.add(text);
    } else {
      assertThat(rows.remove(text))
          .as("Flink retracts a row that it has emitted: " + text)
          .isTrue();
    }
  }
}
