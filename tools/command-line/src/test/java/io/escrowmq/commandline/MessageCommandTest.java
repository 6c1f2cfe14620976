package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class MessageCommandTest {

  @Test
  void anEmptyResultNamesTheKeyOrElseTheTopic() {
    assertThat(MessageCommand.notFound("orders", "k1"))
        .hasMessage("no visible message has the key k1");
    assertThat(MessageCommand.notFound("orders", null))
        .hasMessage("no visible message was found in the topic orders");
  }
}
