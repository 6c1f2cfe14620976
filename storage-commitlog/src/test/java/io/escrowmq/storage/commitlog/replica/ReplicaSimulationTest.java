package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs random simulations of three members: leaders change, proposals are refused or lost, members
 * restart and lose power. {@code escrowmq.seed} repeats a simulation, and {@code
 * escrowmq.replica.lives} sets their number.
 */
class ReplicaSimulationTest {

  private static final int LIVES = Integer.getInteger("escrowmq.replica.lives", 100);

  @TempDir Path directory;

  @Test
  void aFewLives() throws IOException {
    live(2);
  }

  @Test
  @Tag("campaign")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void manyLives() throws IOException {
    live(LIVES);
  }

  private void live(int lives) throws IOException {
    long firstSeed = Seeds.seed("ReplicaSimulationTest");
    for (int life = 0; life < lives; life++) {
      long seed = firstSeed + life;
      try (ReplicaSimulation members =
          new ReplicaSimulation(directory.resolve("life-" + life), seed)) {
        members.run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }
}
