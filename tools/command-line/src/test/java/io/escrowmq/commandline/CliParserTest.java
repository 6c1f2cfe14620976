package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class CliParserTest {

  private static final Map<String, CommandLine> ALL = subcommands();

  @Test
  void onlyTheNamedSubcommandIsLoaded() {
    assertThat(subcommands("topic", "create", "group")).containsOnlyKeys("topic");
  }

  @Test
  void helpTyposAndCompletionSeeAllSubcommands() {
    assertThat(ALL).containsKeys("topic", "group", "doctor");
    assertThat(subcommands("--help")).containsOnlyKeys(ALL.keySet());
    assertThat(subcommands("topics")).containsOnlyKeys(ALL.keySet());
    assertThat(subcommands("completion", "bash")).containsOnlyKeys(ALL.keySet());
  }

  @Test
  void aSubcommandThatIsLoadedAloneInheritsTheHelpOptions() {
    ALL.keySet().forEach(name -> assertHasHelp(subcommands(name).get(name)));
  }

  private static void assertHasHelp(CommandLine command) {
    assertThat(command.getCommandSpec().optionsMap())
        .as(command.getCommandSpec().qualifiedName())
        .containsKey("--help");
    command.getSubcommands().values().forEach(CliParserTest::assertHasHelp);
  }

  private static Map<String, CommandLine> subcommands(String... args) {
    return new Cli().parser(args).getSubcommands();
  }
}
