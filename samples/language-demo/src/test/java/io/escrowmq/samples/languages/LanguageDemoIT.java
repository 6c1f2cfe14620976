package io.escrowmq.samples.languages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the whole demo in each language. */
@Tag("campaign")
class LanguageDemoIT {

  @Test
  void pythonConservesMoney() throws InterruptedException {
    assumeRuns(
        "MQ_PYTHON with the sample's libraries",
        System.getenv().getOrDefault("MQ_PYTHON", "python3"),
        "-c",
        "import psycopg, pymysql, requests");
    assertConserved("--python");
  }

  @Test
  void nodeConservesMoney() throws InterruptedException {
    assumeRuns("npm ci in samples/node-bank", "node", "../node-bank/connections.js");
    assertConserved("--node");
  }

  private static void assertConserved(String language) {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, UTF_8);
    String server = System.getProperty("escrowmq.server.jar");

    int status =
        LanguageDemo.run(
            List.of(language, "--server-jar", server, "--samples", "..", "--kills", "1"), out, out);

    assertThat(printed.toString(UTF_8))
        .containsPattern("transfers credited +[1-9]")
        .containsPattern("sagas complete +12")
        .containsPattern("sagas undone +6")
        .containsPattern("money after +80,000.00")
        .containsPattern("money conserved +yes");
    assertThat(status).isZero();
  }

  private static void assumeRuns(String requirement, String... command)
      throws InterruptedException {
    String failure;
    try {
      int status = new ProcessBuilder(command).start().waitFor();
      if (status == 0) {
        return;
      }
      failure = command[0] + " exited with status " + status;
    } catch (IOException e) {
      failure = e.toString();
    }
    System.out.println("left out: LanguageDemoIT needs " + requirement);
    Assumptions.abort(failure);
  }
}
