package io.escrowmq.protocol.remoting.wire;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClientVersionsTest {

  @ParameterizedTest
  @CsvSource({
    "513, 5.5.0",
    "401, 4.9.4",
    "213, 4.0.0",
    "412, 5.0.0-SNAPSHOT",
    "151, 151",
    "0, unknown"
  })
  void numbersHaveNames(int number, String name) {
    assertThat(ClientVersions.nameOf(number)).isEqualTo(name);
  }

  @Test
  void aReleaseNameHasItsNumber() {
    assertThat(ClientVersions.numberOf("5.5.0")).hasValue(513);
    assertThat(ClientVersions.numberOf("v4.9.4-rc1")).hasValue(401);
    assertThat(ClientVersions.numberOf("1.0.8")).isEmpty();
  }
}
