package io.escrowmq.commandline.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.Cli;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

final class UnmaskOptionTest {

  @ParameterizedTest
  @CsvSource({
    "dead-letter show billing --unmask a&b, /p?unmask=a%26b",
    "message tail cards --unmask t1, /p?unmask=t1",
    "message --unmask t1 tail cards, /p?unmask=t1",
    "message tail cards, /p",
    "outbox list, /p"
  })
  void theReasonReachesTheRequestsOfSubcommands(String command, String path) {
    String[] arguments = command.split(" ", -1);
    CommandLine parsed =
        new Cli().parser(arguments).parseArgs(arguments).asCommandLineList().getLast();

    assertThat(UnmaskOption.addTo("/p", parsed.getCommandSpec())).isEqualTo(path);
  }
}
