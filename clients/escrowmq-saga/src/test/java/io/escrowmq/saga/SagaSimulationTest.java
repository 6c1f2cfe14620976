package io.escrowmq.saga;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.inbox.Fence;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that every saga ends complete or undone, with each effect applied once. {@code
 * -Descrowmq.seeds=100000} runs more seeds.
 */
final class SagaSimulationTest {
  private static final int SEEDS =
      Integer.getInteger("escrowmq.seeds", Boolean.getBoolean("escrowmq.campaign") ? 600 : 200);

  private Connection database;

  @BeforeEach
  void open() throws SQLException {
    database = DriverManager.getConnection("jdbc:h2:mem:");
    try (Statement statement = database.createStatement()) {
      statement.execute(
          Fence.ddl("H2") + "create table effect (step varchar(20), done int, confirmed int)");
    }
    database.setAutoCommit(false);
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  @Test
  void theRulesHold() throws Exception {
    int complete = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      SagaSimulation simulation = new SagaSimulation(seed, database, SagaSimulation.Sabotage.NONE);
      assertThat(simulation.run()).as("seed %s", seed).isEmpty();
      complete += simulation.endedComplete() ? 1 : 0;
    }
    assertThat(complete).as("both ends are usual").isBetween(SEEDS / 5, SEEDS * 4 / 5);
  }

  @Test
  void aRewindOfTheServerKeepsTheBooksAndTheOutcome() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      assertThat(new SagaSimulation(seed, database, SagaSimulation.Sabotage.NONE).runWithRewind())
          .as("seed %s", seed)
          .isEmpty();
    }
  }

  @Tag("campaign")
  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void eachBrokenRuleIsNoticed(SagaSimulation.Sabotage sabotage) throws Exception {
    List<String> wrong = List.of();
    for (int seed = 0; seed < 2_000 && wrong.isEmpty(); seed++) {
      wrong =
          new SagaSimulation(seed, database, sabotage)
              .run().stream().filter(it -> it.contains(" is done ")).toList();
    }
    assertThat(wrong).isNotEmpty();
  }
}
