package io.escrowmq.storage.jdbc.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.outbox.OutboxWorkload;
import io.escrowmq.storage.jdbc.cost.CostRun.Condition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jdbi.v3.core.Handle;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each workload on tables of N and 10 N rows under each {@link Condition}, and compares the
 * costs that the database has counted for each statement.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class StatementCostContract {
  private static final int ROWS = Integer.getInteger("escrowmq.cost.rows", 1_000);

  private MeteredDatabase database;

  abstract MeteredDatabase startDatabase() throws IOException;

  List<Condition> conditions() {
    return List.of(Condition.values());
  }

  /** Checks the statements that a workload has executed in its measured steps. */
  List<String> coverageFaults(Workload workload, Set<String> executed) throws IOException {
    return List.of();
  }

  @BeforeAll
  void start() throws IOException {
    database = startDatabase();
  }

  @AfterAll
  void stop() throws IOException {
    database.close();
  }

  final MeteredDatabase database() {
    return database;
  }

  @Test
  void store(@TempDir Path directory) throws Exception {
    check(new StoreWorkload(), directory);
  }

  @Test
  void outbox(@TempDir Path directory) throws Exception {
    check(new OutboxWorkload(), directory);
  }

  @Test
  void inbox(@TempDir Path directory) throws Exception {
    check(new InboxWorkload(), directory);
  }

  private void check(Workload workload, Path directory) throws Exception {
    List<String> faults = new ArrayList<>();
    Set<String> executed = new HashSet<>();
    for (Condition condition : conditions()) {
      CostRun small = run(workload, condition, ROWS, directory);
      CostRun large = run(workload, condition, 10 * ROWS, directory);
      faults.addAll(large.growthSince(small));
      large.statements().forEach(executed::add);
    }
    faults.addAll(coverageFaults(workload, executed));
    faults.forEach(System.out::println);
    assertThat(faults).isEmpty();
  }

  private CostRun run(Workload workload, Condition condition, int rows, Path directory)
      throws Exception {
    CostRun run =
        new CostRun(database, condition, rows, Files.createTempDirectory(directory, "run"));
    try (Handle _ = condition == Condition.SNAPSHOT ? database.openSnapshot() : null) {
      workload.run(run);
    }
    return run;
  }
}
