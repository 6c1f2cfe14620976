package io.escrowmq.benchmarks.speed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpeedOptionsTest {

  @Test
  void partsRunInTheirFixedOrder() {
    assertThat(SpeedOptions.parse(Map.of("what", "backlog,send,idle")).parts())
        .containsExactly("idle", "send", "backlog");
  }

  @Test
  void theHelpDescribesEveryPart() {
    assertThat(SpeedOptions.PARTS)
        .allSatisfy(part -> assertThat(SpeedBenchmark.USAGE).contains("      " + part + " "));
  }

  @ParameterizedTest
  @CsvSource({
    "durability, written",
    "what, sent",
    "side, kafka",
    "sizes, '100,'",
    "size, 2000000",
    "loads, 101",
    "turns, 0",
    "retention-mb, 1G",
    "set, group-bytes"
  })
  void namesTheOptionThatIsUnknownOrInvalid(String name, String value) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> SpeedOptions.parse(Map.of(name, value)))
        .withMessageContaining("--" + name);
  }
}
