package io.escrowmq.spi.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Commands in texts, on machines where they are typed in another way. */
final class OwnCommandTest {

  @Test
  void textsNameWhatCanBeTyped() {
    String text = "Wait until './mq cluster status' says it, or type './mq doctor'.";
    assertThat(OwnCommand.in(text, "mq"))
        .isEqualTo("Wait until 'mq cluster status' says it, or type 'mq doctor'.");
    assertThat(OwnCommand.in(text, OwnCommand.IN_TEXTS)).isSameAs(text);
  }
}
