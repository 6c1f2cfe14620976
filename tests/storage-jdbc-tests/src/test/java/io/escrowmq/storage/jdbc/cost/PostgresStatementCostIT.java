package io.escrowmq.storage.jdbc.cost;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bounds the pages of each statement, and requires that the workloads omit no statement. */
final class PostgresStatementCostIT extends StatementCostContract {
  private static final Path ROOT = Path.of("../..");

  @Override
  MeteredDatabase startDatabase() throws IOException {
    return new MeteredPostgres();
  }

  /** MySQL's count of examined rows would not show old versions. */
  @Test
  void oftenWrittenRowsBesideASnapshot(@TempDir Path directory) {
    HotRowCosts.check(database(), directory);
  }

  /** Leaves the condition that is easiest for the planner to the campaigns. */
  @Override
  List<CostRun.Condition> conditions() {
    return Boolean.getBoolean("escrowmq.campaign")
        ? super.conditions()
        : List.of(CostRun.Condition.STALE_STATISTICS, CostRun.Condition.SNAPSHOT);
  }

  @Override
  List<String> coverageFaults(Workload workload, Set<String> executed) throws IOException {
    List<SourceStatement> statements = new ArrayList<>();
    for (String folder : workload.sources()) {
      statements.addAll(SourceStatement.findIn(ROOT.resolve(folder)));
    }
    assertThat(statements).as("the statements in %s", workload.sources()).isNotEmpty();
    Set<String> listed = workload.notExercised().keySet();
    List<String> faults = new ArrayList<>();
    statements.stream()
        .filter(statement -> executed.stream().noneMatch(statement::matches))
        .filter(statement -> listed.stream().noneMatch(statement.toString()::startsWith))
        .forEach(
            statement -> faults.add("neither measured nor listed in notExercised(): " + statement));
    listed.stream()
        .filter(start -> statements.stream().noneMatch(it -> it.toString().startsWith(start)))
        .forEach(start -> faults.add("listed in notExercised(), but not in the source: " + start));
    return faults;
  }
}
