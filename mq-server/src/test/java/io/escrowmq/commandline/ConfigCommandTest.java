package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ConfigCommandTest {

  private static final String SETTINGS =
      """
      escrowmq.cluster.name: bank
      escrowmq.storage.jdbc.url: jdbc:postgresql://db:5432/x?currentSchema=mq
      escrowmq.storage.jdbc.password: a${b}c
      server.port: 8099
      """;

  @TempDir private Path directory;

  @Test
  void whatCountsAndWhereItComesFrom() throws IOException {
    CliRun run = check(SETTINGS.getBytes(StandardCharsets.UTF_8));
    assertThat(run.code()).as(run.out()).isZero();
    Path file = directory.resolve("my settings.yaml");
    assertThat(run.out())
        .containsPattern("escrowmq.cluster.name +bank +\\Q" + file + " line 1\\E")
        .containsPattern("jdbc.url +jdbc:postgresql://db:5432/x\\?currentSchema=mq +")
        .containsPattern("jdbc.password +\\(hidden\\) +")
        .containsPattern("server.port +8099 +")
        .contains("other settings have their defaults", "No problems found")
        .doesNotContain("a${b}c", "class path");
    assertThat(CliRun.of("config", "check", "--all", file.toString()).out())
        .containsPattern("escrowmq.shutdown-grace +20s +default");
  }

  @Test
  void hidesInlinePrivateKeysAndCredentialsOfExporters() throws IOException {
    String settings =
        """
        server.ssl.certificate-private-key: "-----BEGIN PRIVATE KEY----- hunter2"
        management.otlp.metrics.export.headers.Authorization: Bearer hunter2
        management.datadog.metrics.export.api-key: hunter2
        """;
    assertThat(check(settings.getBytes(StandardCharsets.UTF_8)).out())
        .containsPattern("certificate-private-key +\\(hidden\\)")
        .doesNotContain("hunter2");
  }

  @Test
  void refusesACollectorsAddressWithAPasswordWithoutShowingThePassword() throws IOException {
    CliRun run =
        check(
            "escrowmq.tracing.endpoint: https://ann:hunter2@collector"
                .getBytes(StandardCharsets.UTF_8));
    assertThat(run.out()).contains("credentials belong in headers-file").doesNotContain("hunter2");
  }

  @Test
  void hidesASecretThatOnlyItsPluginDeclares() throws IOException {
    byte[] settings =
        "escrowmq.storage.fragile.unlock-phrase: hunter2".getBytes(StandardCharsets.UTF_8);
    assertThat(check(settings).out())
        .containsPattern("fragile.unlock-phrase +\\(hidden\\)")
        .doesNotContain("hunter2");
  }

  @Test
  void hidesAUrlThatItsPluginDeclaresAsASecret() throws IOException {
    byte[] settings =
        "escrowmq.storage.fragile.url: ledger://db/hunter2".getBytes(StandardCharsets.UTF_8);
    assertThat(check(settings).out())
        .containsPattern("fragile.url +\\(hidden\\)")
        .doesNotContain("hunter2");
  }

  @Test
  void hidesThePasswordsOfAnotherDatabase() throws IOException {
    String settings =
        """
        escrowmq.storage.jdbc.databases.second:
          url: jdbc:postgresql://db2/x?password=hunter2
          password: hunter2
          pasword: hunter2
        """;
    assertThat(check(settings.getBytes(StandardCharsets.UTF_8)).out())
        .containsPattern("databases.second.url +jdbc:postgresql://db2/x +")
        .containsPattern("databases.second.password +\\(hidden\\)")
        .doesNotContain("hunter2");
  }

  @Test
  void reportsAnEngineThatIsNotInstalled() throws IOException {
    CliRun run = check("escrowmq.storage.type: ledger".getBytes(StandardCharsets.UTF_8));
    assertThat(run.out()).contains("storage type 'ledger'", "plugins/NAME");
    assertThat(run.code()).isOne();
  }

  @Test
  void hidesTheValueOfAMisspeltSetting() throws IOException {
    String settings =
        "escrowmq.storage.jdbc.pasword: hunter2\nescrowmq.outbox.shop.pasword: hunter2\n";
    assertThat(check(settings.getBytes(StandardCharsets.UTF_8)).out())
        .contains("pasword")
        .doesNotContain("hunter2");
  }

  @Test
  void everyMistakeAtOnce() throws IOException {
    String wrong = SETTINGS + "escrowmq.data-dirr: x\nescrowmq.remoting.idle-timeout: 120\n";
    CliRun run = check(wrong.getBytes(StandardCharsets.UTF_8));
    assertThat(run.code()).isEqualTo(1);
    assertThat(run.out())
        .contains("Did you mean 'escrowmq.data-dir'?", "write 120ms, 120s")
        .contains("2 problems: a server would not start.");
  }

  @Test
  void filesAsPeopleSaveThemMeanTheSame() throws IOException {
    String wanted = check(SETTINGS.getBytes(StandardCharsets.UTF_8)).out();
    for (String saved :
        List.of(
            "\uFEFF" + SETTINGS,
            SETTINGS.replace("\n", "\r\n"),
            SETTINGS.replace("\n", " \t\n"),
            SETTINGS.replace(": ", ":\u00A0"))) {
      String marked = saved.startsWith("\uFEFF") ? saved : "\uFEFF" + saved;
      assertThat(check(saved.getBytes(StandardCharsets.UTF_8)).out()).isEqualTo(wanted);
      assertThat(check(marked.getBytes(StandardCharsets.UTF_16LE)).out()).isEqualTo(wanted);
    }
  }

  @Test
  void aMissingFileIsNamed() {
    CliRun run = CliRun.of("config", "check", directory.resolve("none.yaml").toString());
    assertThat(run.code()).isEqualTo(3);
    assertThat(run.err()).contains("none.yaml does not exist");
  }

  private CliRun check(byte[] settings) throws IOException {
    Path file = Files.write(directory.resolve("my settings.yaml"), settings);
    return CliRun.of("config", "check", file.toString());
  }
}
