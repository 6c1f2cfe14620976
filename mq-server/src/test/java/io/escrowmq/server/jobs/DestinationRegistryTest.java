package io.escrowmq.server.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.settings.DestinationsFile;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DestinationRegistryTest {
  private static final String VALID =
      """
      hook.http.url=https://hook.example/alerts
      hook.http.secret-file=secret
      hook.users=ann, bob
      books.sql.url=jdbc:postgresql://books.example/ledger
      books.sql.tables=revenue
      books.users=*
      """;

  private Path file;

  @BeforeEach
  void writeFiles(@TempDir Path folder) throws IOException {
    Files.writeString(folder.resolve("secret"), "\uFEFFwhsec_" + "A".repeat(32) + "\r\n");
    Files.writeString(folder.resolve("short"), "whsec_AAAA");
    file = Files.writeString(folder.resolve("destinations"), VALID);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void theEncodingLineEndsAndLetterCaseDoNotMatter(String charset) throws IOException {
    var clean = DestinationsFile.read(file);
    Files.writeString(
        file,
        "\uFEFF" + VALID.replace("\n", " \r\n\r\n").replace("http.url=", "HTTP.URL = "),
        Charset.forName(charset));
    assertThat(DestinationsFile.read(file)).hasSize(2).isEqualTo(clean);
  }

  @ParameterizedTest
  @CsvSource({
    "http.url, http.uri, unknown key",
    "https:, ftp:, hook.http.url is invalid",
    "=secret, =short, at least 24 bytes",
    "=secret, =absent, cannot be read",
    "hook.users, #, has no users",
    "'ann, bob', ',', users is invalid",
    "=revenue, '=,', sql.tables is invalid",
    "hook.example, hook.example:70000, http.url is invalid",
    "ann, \\uZ, Malformed",
    "=revenue, =a;b, sql.tables is invalid",
    "postgresql, oracle, sql.url is invalid",
    "books.sql.tables, books.http.timeout, either http or sql"
  })
  void anInvalidFileIsReportedAndThePreviousContentStays(String right, String wrong, String cause)
      throws IOException {
    DestinationRegistry registry = new DestinationRegistry(file, TimeSource.system());
    Files.writeString(file, VALID.replace(right, wrong));
    registry.reload();
    assertThat(registry.error().orElseThrow()).contains(cause);
    assertThat(registry.refusal("bob", new JobDelivery("t", "t", "hook", "", ""))).isEmpty();
  }

  @Test
  void aDamagedFileGivesDestinationsOrACause() throws IOException {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 300; round++) {
      byte[] bytes = VALID.getBytes(UTF_8);
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(140);
      assertThatCode(() -> anyContentGivesDestinationsOrACause(bytes))
          .as("seed %d", seed)
          .doesNotThrowAnyException();
    }
  }

  /** The input is also tried as the value of each key, except for those that name other files. */
  @FuzzTest(maxDuration = "60s")
  void destinationsFile(byte[] input) throws IOException {
    anyContentGivesDestinationsOrACause(input);
    String value = new String(input, UTF_8);
    for (String valid : List.of("hook.example/alerts", "ann, bob", "postgresql", "revenue")) {
      anyContentGivesDestinationsOrACause(VALID.replace(valid, value).getBytes(UTF_8));
    }
    anyContentGivesDestinationsOrACause((VALID + "hook.http.timeout=" + value).getBytes(UTF_8));
    Files.write(file.resolveSibling("short"), input);
    anyContentGivesDestinationsOrACause(VALID.replace("=secret", "=short").getBytes(UTF_8));
  }

  private void anyContentGivesDestinationsOrACause(byte[] content) throws IOException {
    Files.write(file, content);
    try {
      assertThat(DestinationsFile.read(file).values())
          .allSatisfy(it -> assertThat(it.users()).isNotEmpty());
    } catch (NodeStartException refused) {
      assertThat(refused).hasMessageContaining("destinations");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "eve, hook, '', '', may not use",
    "'', hook, '', '', has no owner",
    "ann, other, '', '', no destination other",
    "ann, hook, revenue, '', not a database",
    "ann, books, revenue, scores, remove the option",
    "ann, books, wages, '', but not wages"
  })
  void theFileIsTheAllowList(
      String owner, String destination, String table, String answers, String cause) {
    assertThat(
            new DestinationRegistry(file, TimeSource.system())
                .refusal(owner, new JobDelivery("t", "t", destination, table, answers))
                .orElseThrow())
        .contains(cause);
  }
}
