package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ImpliedSettingsTest {

  private static final String NETWORK =
      "escrowmq.bind-address: 0.0.0.0\nescrowmq.advertised-address: 127.0.0.1\n";
  private static final String DATABASE =
      "escrowmq.storage.type: jdbc\nescrowmq.storage.jdbc.url: jdbc:postgresql://127.0.0.1/mq\n";

  @TempDir private Path temporary;
  private Path directory;

  @BeforeEach
  void createTheFiles() throws IOException {
    directory = Files.createDirectory(temporary.resolve("my settings")).toRealPath();
    for (String name : List.of("tls.crt", "tls.key", "ca.crt")) {
      Files.writeString(directory.resolve(name), "content of " + name);
    }
    assertThat(SecretFiles.create(write(""))).hasSize(2);
  }

  @Test
  void theManualListsExactlyTheValuesOfAServerOnANetwork() throws IOException {
    String page = Files.readString(Path.of("..", "docs", "operating", "security.md"));
    Map<String, String> documented =
        Pattern.compile("(?m)^\\| `((?:escrowmq|server)\\.[^`]+)` \\| (file )?`([^`]+)`")
            .matcher(page)
            .results()
            .collect(
                Collectors.toMap(
                    row -> row.group(1),
                    row -> row.group(2) == null ? row.group(3) : path(row.group(3))));
    SettingsReport report = report(NETWORK);

    assertThat(report.problems()).isEmpty();
    assertThat(implied(report)).hasSize(10).isEqualTo(documented);
    assertThat(report.settings().security().enabled()).isTrue();
  }

  @Test
  void onLoopbackOnlyTheAdministratorsSecretTurnsUsersOn() throws IOException {
    assertThat(implied(report("")))
        .containsEntry("escrowmq.security.enabled", "true")
        .containsEntry("escrowmq.security.encryption-key-file", path("encryption-keys"))
        .hasSize(4);
    assertThat(implied(report("escrowmq.security.enabled: false"))).isEmpty();

    Files.delete(directory.resolve("encryption-keys"));
    assertThat(report("").problems()).isEmpty();
    Files.delete(directory.resolve("admin-secret"));
    assertThat(implied(report(""))).isEmpty();
  }

  @Test
  void aTrialNeedsNoFilesUntilItHasUsers() throws IOException {
    String trial = NETWORK + "escrowmq.allow-insecure-bind: true\n";
    Files.delete(directory.resolve("encryption-keys"));
    assertThat(report(trial).problems())
        .singleElement()
        .satisfies(problem -> assertThat(problem.why()).contains("needs a key"));

    Files.delete(directory.resolve("admin-secret"));
    assertThat(report(trial).problems()).isEmpty();
    assertThat(implied(report(trial))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          escrowmq.security.adminUser: root            | escrowmq.security.admin-user
          escrowmq.security.admin-secret: long-enough  | escrowmq.security.admin-secret-file
          escrowmq.remoting.enabled: false             | escrowmq.remoting.tls
          server.address: 127.0.0.1                    | server.ssl.certificate
          server.ssl.key-store: server.p12             | server.ssl.certificate
          server.ssl.bundle: own                       | server.ssl.certificate-private-key
          server.ssl.trust-store: authorities.p12      | server.ssl.trust-certificate
          """)
  void anExplicitSettingWins(String line, String replaced) throws IOException {
    SettingsReport report = report(NETWORK + line);

    assertThat(report.problems()).isEmpty();
    assertThat(implied(report)).isNotEmpty().doesNotContainKey(replaced);
  }

  @ParameterizedTest
  @CsvSource({
    "tls.crt, allow-insecure-bind",
    "admin-secret, config init",
    "encryption-keys, config init"
  })
  void aMissingFileIsOneProblemWithItsRemedy(String name, String remedy) throws IOException {
    Files.delete(directory.resolve(name));

    List<NodeStartException> problems = report(NETWORK).problems();

    assertThat(problems).hasSize(1);
    assertThat(problems.getFirst().where()).endsWith("=" + path(name));
    assertThat(problems.getFirst().remedy()).contains(remedy);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          escrowmq.security.enabled: false       | not authenticated
          escrowmq.security.encryption-key-file: | needs a key
          escrowmq.remoting.tls: permissive      | without TLS
          """)
  void noSingleSettingRemovesAProtection(String line, String why) throws IOException {
    assertThat(report(NETWORK + line).problems())
        .singleElement()
        .satisfies(problem -> assertThat(problem.why()).contains(why));
  }

  @Test
  void theFormerPresetIsRefusedWithItsReplacement() throws IOException {
    assertThat(report("escrowmq.preset: production").problems())
        .singleElement()
        .satisfies(problem -> assertThat(problem.remedy()).contains("upgrading.md#the-preset"));
  }

  @Test
  void onlyADurableServerOnANetworkRequiresADatabaseThatSyncs() throws IOException {
    assertThat(engineOptions(NETWORK + DATABASE)).containsEntry("require-sync", "true");
    assertThat(engineOptions(DATABASE)).doesNotContainKey("require-sync");
    assertThat(engineOptions(NETWORK + DATABASE + "escrowmq.storage.durability: written"))
        .doesNotContainKey("require-sync");
  }

  @Test
  void theCreatedFilesArePrivateAndNeverReplaced() throws IOException {
    Path keys = directory.resolve("encryption-keys");
    String key = Files.readString(keys);

    assertThat(SecretFiles.create(write(""))).isEmpty();

    assertThat(keys).hasContent(key);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(keys)))
        .isEqualTo("rw-------");
  }

  private Map<String, String> engineOptions(String text) throws IOException {
    SettingsReport report = report(text);
    assertThat(report.problems()).isEmpty();
    return NodeSettingsFactory.storage(report.settings()).options();
  }

  private static Map<String, String> implied(SettingsReport report) {
    return report.set().stream()
        .filter(line -> line.origin().equals("implied"))
        .collect(Collectors.toMap(SettingsReport.Line::setting, SettingsReport.Line::value));
  }

  private String path(String name) {
    return directory.resolve(name).toString();
  }

  private Path write(String text) throws IOException {
    return Files.writeString(directory.resolve("escrowmq.yaml"), text);
  }

  private SettingsReport report(String text) throws IOException {
    return SettingsReport.of(write(text));
  }
}
