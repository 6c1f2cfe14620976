package io.escrowmq.samples.springbank.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the whole demo: a server, two banks, kills. */
class SpringBankIT {

  private static final String SERVER = System.getProperty("escrowmq.server.jar", "");

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  @Test
  @Tag("campaign")
  void moneyIsConservedWhileTheModeChangesFromOutboxToHalf() {
    assertConserved(run("--server-jar", SERVER, "--seconds", "1", "--kills", "1"));
    assertThat(text(out)).containsPattern("modes +outbox, half");
  }

  @Test
  @Tag("campaign")
  void moneyIsConservedOnOnePostgres() {
    try (DevPostgres postgres = DevPostgres.start()) {
      String line =
          "--server-jar %s --seconds 1 --kills 1 --storage jdbc --set storage.jdbc.url=%s"
              .formatted(SERVER, postgres.url("escrowmq"));
      assertConserved(run(line.split(" ")));
    }
  }

  @Test
  @Tag("campaign")
  void moneyIsConservedAfterTheRestoreOfAnOlderBackup() {
    assertConserved(run("--server-jar", SERVER, "--restore", "--seconds", "1", "--kills", "1"));
    assertThat(text(out)).containsPattern("lost, with [1-9]\\d+ uncredited transfers");
  }

  private void assertConserved(int status) {
    assertThat(status).as(text(err) + text(out)).isZero();
    assertThat(text(out))
        .containsPattern("transfers +[1-9]")
        .containsPattern("kills of the debit bank +[1-9]")
        .containsPattern("kills of the credit bank +[1-9]")
        .containsPattern("money after +10,000,000.00")
        .containsPattern("still in flight +0.00")
        .containsPattern("money conserved +yes");
  }

  @Test
  @Tag("campaign")
  void saysWhyAServerCannotBeStarted(@TempDir Path folder) throws Exception {
    Path jar = Files.writeString(folder.resolve("server.jar"), "this is not a jar");

    assertThat(run("--server-jar", jar.toString())).isEqualTo(1);
    assertThat(text(err)).contains("The server failed to start", "Error: ", "What to do:");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--seconds 5",
        "--server-jar /no/such/server.jar",
        "--server-jar SERVER --seconds",
        "--server-jar SERVER --seconds 0",
        "--server-jar SERVER --seconds many",
        "--server-jar SERVER --port 65536",
        "--server-jar SERVER --java /no/such/java",
        "--server-jar SERVER --set nothing",
        "--server-jar SERVER --storage jdbc",
        "--server-jar SERVER --mode quick",
        "--server-jar SERVER --restore --mode half",
        "--server-jar SERVER --restore --storage raft",
        "--server-jar SERVER --colour"
      })
  void refusesWhatMakesNoSense(String line) {
    assertThat(run(line.replace("SERVER", SERVER).split(" "))).isEqualTo(2);
    assertThat(text(err)).contains("--help");
  }

  @Test
  void printsItsUsage() {
    assertThat(run("--help")).isZero();
    assertThat(text(out)).contains("./mq demo --spring", "--page", "Exit status");
  }

  private int run(String... arguments) {
    return SpringBank.run(
        List.of(arguments), new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
  }

  private static String text(ByteArrayOutputStream bytes) {
    return bytes.toString(UTF_8);
  }
}
