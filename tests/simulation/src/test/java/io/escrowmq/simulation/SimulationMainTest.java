package io.escrowmq.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SimulationMainTest {
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final SimulationMain main =
      new SimulationMain(new PrintStream(output, true, UTF_8), new ManualTimeSource());

  @Test
  void oneSeedPrintsItsHistory() {
    assertThat(main.run("--brokers", "--seed", "1")).isZero();
    assertThat(output.toString(UTF_8)).contains("step a: ", "seed 1 passed");
  }

  @Test
  void runWithoutEffectsFails() {
    assertThat(main.run("--minutes", "0")).isOne();
    assertThat(output.toString(UTF_8)).contains("never took effect: [Send, ");
  }

  @Test
  void shortRunListsUncoveredStepsAndPasses() {
    assertThat(main.run("--brokers", "--seed", "1", "--seeds", "1")).isZero();
    assertThat(output.toString(UTF_8)).contains("never took effect: [", "finished: 1 seeds");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--seed", "--seed x", "--minutes -1", "--hours 1"})
  void invalidArgumentsGetTheUsage(String arguments) {
    assertThat(main.run(arguments.split(" ", -1))).isEqualTo(2);
    assertThat(output.toString(UTF_8)).startsWith("usage: ");
  }
}
