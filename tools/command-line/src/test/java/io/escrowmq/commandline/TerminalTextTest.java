package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.TerminalText;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.json.JsonMapper;

final class TerminalTextTest {

  private static final String TEXT = "a\u001b[2J\u009b2J\u007f\rb";
  private static final String ESCAPED = "a\\u001b[2J\\u009b2J\\u007f\\u000db";

  private final StringWriter out = new StringWriter();

  @Command
  static final class Echo implements Runnable {
    @Mixin AdminApiClient adminApiClient = new AdminApiClient();

    @Override
    public void run() {
      adminApiClient.print(TEXT, TEXT);
    }
  }

  @Test
  void commandsEscapeControlCharacters() {
    Cli.run(new Echo(), new PrintWriter(out), new PrintWriter(out));
    assertThat(out.toString().strip()).isEqualTo(ESCAPED);
  }

  @Test
  void escapedJsonKeepsItsValue() {
    Cli.run(new Echo(), new PrintWriter(out), new PrintWriter(out), "--json");
    assertThat(out.toString().strip()).doesNotContainPattern("\\p{Cc}");
    assertThat(new JsonMapper().readTree(out.toString()).asString()).isEqualTo(TEXT);
  }

  @Test
  void errorsEscapeControlCharacters() {
    FailurePrinter.print(new CliException(ExitCode.FAILED, TEXT, ""), new PrintWriter(out));
    assertThat(out.toString().strip()).isEqualTo("mq: " + ESCAPED);
  }

  @Test
  void tablesHaveNoControlCharactersInHeaderOrCells() {
    new ConsoleTable(TEXT).row(TEXT).print(new PrintWriter(out));
    assertThat(out.toString().lines()).containsExactly("a [2J 2J  b", "a [2J 2J  b");
  }

  @Test
  void lineBreaksTabsAndLettersStay() {
    assertThat(TerminalText.escape("Zoë\t1\r\n2\n")).isEqualTo("Zoë\t1\r\n2\n");
  }
}
