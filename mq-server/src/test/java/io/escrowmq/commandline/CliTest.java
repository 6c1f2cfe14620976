package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.text.ConsoleTable;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.Parameters;

final class CliTest {

  @Test
  void usageErrorsAreCode2() {
    assertThat(CliRun.of().code()).isEqualTo(2);
    assertThat(CliRun.of("topic").code()).isEqualTo(2);
    assertThat(CliRun.of("nonsense").code()).isEqualTo(2);
    assertThat(CliRun.of("topic", "create").code()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    "topics, topic",
    "sever, server",
    "topic remove t, delete",
    "tx describe h, show",
    "topic describe t, show",
    "cluster info, show",
    "user remove u, delete",
    "message send t --dry-run, --preview",
    "group reset g t --dry-run, --preview",
    "topic list --jsn, --json"
  })
  void aTypoGetsASuggestionInsteadOfTheWholeHelp(String command, String intended) {
    CliRun run = CliRun.of(command.split(" ", -1));
    assertThat(run.code()).isEqualTo(2);
    assertThat(run.err()).contains("Did you mean '" + intended + "'?").hasLineCount(3);
  }

  private static final class BodyCommand implements Runnable {
    @Parameters String body;

    @Override
    public void run() {}
  }

  @Test
  void anArgumentIsTakenAsTypedOrRefused() {
    for (String body : List.of("@pom.xml", "@@handle", "${sys:user.name}")) {
      BodyCommand command = new BodyCommand();
      PrintWriter out = new PrintWriter(new StringWriter());
      assertThat(Cli.run(command, out, out, body)).isZero();
      assertThat(command.body).isEqualTo(body);
    }
    CliRun undecoded = CliRun.of("message", "send", "t", "M" + (char) 0xFFFD + "ller", "--preview");
    assertThat(undecoded.code()).isEqualTo(2);
    assertThat(undecoded.err()).contains("argument 4", "LC_ALL");
  }

  @Test
  void oneCommandPrintsEveryTableOfAnApplication() {
    assertThat(CliRun.of("ddl", "inbox", "--vendor=h2").out())
        .contains("escrow_inbox")
        .doesNotContain("escrow_outbox");
  }

  @Test
  void helpIsCode0AndOnStandardOutput() {
    CliRun run = CliRun.of("topic", "--help");
    assertThat(run.code()).isZero();
    assertThat(run.out()).contains("create");
  }

  @Test
  void noServerIsCode6WithAdvice() {
    CliRun run = CliRun.of("topic", "list", "--server", "http://127.0.0.1:1");
    assertThat(run.code()).isEqualTo(6);
    assertThat(run.err()).contains("no server answers").contains("./mq server");
    assertThat(run.out()).isEmpty();
  }

  @Test
  void aTimeNeedsAUnit() {
    CliRun rules = CliRun.of("tx-rules", "set", "--group", "g", "--interval", "30");
    assertThat(rules.code()).isEqualTo(2);
    assertThat(rules.err()).contains("--interval", "write 30ms, 30s, 30m");
    assertThat(CliRun.of("tx", "list", "--min-age", "5").err()).contains("write 5ms, 5s, 5m");
  }

  @Test
  void aHostWithAnUnderscoreIsNamed() {
    CliRun run = CliRun.of("topic", "list", "--server", "http://my_server:8080");
    assertThat(run.code()).isEqualTo(2);
    assertThat(run.err()).contains("my_server", "underscore");
  }

  @Test
  void aTableKeepsControlCharactersOffTheTerminal() {
    StringWriter out = new StringWriter();
    new ConsoleTable("KEY").row("a\u001b[2Jb\nc").print(new PrintWriter(out, true));
    assertThat(out.toString().lines()).containsExactly("KEY", "a [2Jb c");
  }
}
