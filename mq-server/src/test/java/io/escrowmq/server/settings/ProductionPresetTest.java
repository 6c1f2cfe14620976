package io.escrowmq.server.settings;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

final class ProductionPresetTest {

  private static final String PRESET = "escrowmq.preset: production\n";
  private static final String SERVER =
      """
      escrowmq.advertised-address: 127.0.0.1
      escrowmq.storage.type: jdbc
      escrowmq.storage.jdbc.url: jdbc:postgresql://127.0.0.1/messages
      """;

  @TempDir private Path temporary;
  private Path directory;

  @BeforeEach
  void createTheFiles() throws IOException {
    directory = Files.createDirectory(temporary.resolve("my settings")).toRealPath();
    for (String name :
        List.of("tls.crt", "tls.key", "ca.crt", "admin-secret", "database-password")) {
      Files.writeString(directory.resolve(name), "content of " + name);
    }
    Files.writeString(
        directory.resolve("encryption-keys"),
        Base64.getEncoder().encodeToString("a key of exactly 32 characters..".getBytes(UTF_8)));
  }

  @Test
  void theGuideListsExactlyTheValuesOfThePreset() throws IOException {
    String page = Files.readString(Path.of("..", "docs", "operating", "production.md"));
    Map<String, String> documented =
        Pattern.compile("(?m)^\\| `((?:escrowmq|server)\\.[^`]+)` \\| (file )?`([^`]+)` \\| \\S")
            .matcher(page)
            .results()
            .collect(
                Collectors.toMap(
                    row -> row.group(1),
                    row -> row.group(2) == null ? row.group(3) : path(row.group(3))));

    SettingsReport report = report(PRESET + SERVER);

    assertThat(report.problems()).isEmpty();
    assertThat(supplied(report)).hasSize(16).isEqualTo(documented);
    assertThat(report.settings().security().enabled()).isTrue();
    assertThat(report.settings().storage().retention().maxAge()).isEqualTo(Duration.ofDays(7));
  }

  @Test
  void withoutTheSettingTheDefaultsAndTheFilesBesideTheSettingsAreUnused() throws IOException {
    for (String text : List.of(SERVER, "escrowmq.preset:\n" + SERVER)) {
      SettingsReport report = report(text);

      assertThat(report.problems()).isEmpty();
      assertThat(supplied(report)).isEmpty();
      assertThat(report.settings().bindAddress()).isEqualTo("127.0.0.1");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          escrowmq.transactions.fourEyes: false        | escrowmq.transactions.four-eyes
          escrowmq.security.admin-secret: long-enough  | escrowmq.security.admin-secret-file
          escrowmq.storage.jdbc.password: inline       | escrowmq.storage.jdbc.password-file
          server.ssl.key-store: server.p12             | server.ssl.certificate
          server.ssl.bundle: own                       | server.ssl.certificate-private-key
          server.ssl.trust-store: authorities.p12      | server.ssl.trust-certificate
          """)
  void anExplicitSettingReplacesTheValueOfThePreset(String line, String replaced)
      throws IOException {
    SettingsReport report = report(PRESET + SERVER + line);

    assertThat(report.problems()).isEmpty();
    assertThat(supplied(report)).isNotEmpty().doesNotContainKey(replaced);
  }

  @Test
  void onlyADatabaseWithoutAPasswordInItsUrlNeedsThePasswordFile() throws IOException {
    Files.delete(directory.resolve("database-password"));

    assertThat(report(PRESET + SERVER.replace("/messages", "/messages?password=x")).problems())
        .isEmpty();
    assertThat(report(PRESET + "escrowmq.advertised-address: 127.0.0.1").problems()).isEmpty();
  }

  @Test
  void variablesAndArgumentsWinAndCanSelectThePreset() throws IOException {
    StandardEnvironment server =
        start(
            SERVER,
            Map.of("ESCROWMQ_PRESET", "Production", "ESCROWMQ_SECURITY_ADMIN_SECRET", "a-variable"),
            "--escrowmq.storage.retention.maxAge=9d");

    EscrowSettings settings = SettingsBinder.bind(server);

    assertThat(settings.security().adminSecretFile()).isNull();
    assertThat(settings.storage().retention().maxAge()).isEqualTo(Duration.ofDays(9));
    assertThat(server.getProperty("server.ssl.certificate")).isEqualTo(path("tls.crt"));
    assertThat(server.getProperty("server.address")).isEqualTo("0.0.0.0");
  }

  @Test
  void theFilesAreBesideTheFileThatSelectsThePreset() throws IOException {
    Path selecting = Files.writeString(directory.resolve("bank.properties"), PRESET);
    Path named =
        Files.writeString(
            temporary.resolve("escrowmq.yaml"), SERVER + "spring.config.import: file:" + selecting);

    assertThat(supplied(SettingsReport.of(named)))
        .containsEntry("escrowmq.remoting.tls-key", path("tls.key"));
  }

  @Test
  void aRunningServerReadsWhatARestartWouldUse() throws IOException {
    StorageSettingsReloader files = new StorageSettingsReloader(start(PRESET + SERVER, Map.of()));
    assertThat(files.get().options())
        .containsEntry("schema", "validate")
        .containsEntry("password", "content of database-password");

    write(PRESET + SERVER + "escrowmq.storage.jdbc.password: inline");
    assertThat(files.get().options()).containsEntry("password", "inline");

    write(SERVER);
    assertThat(files.get().options()).doesNotContainKeys("schema", "password");
  }

  @Test
  void aCommandCanReplaceTheValuesOfThePreset() throws IOException {
    SettingsReport report = report(PRESET + SERVER);

    assertThat(report.set())
        .filteredOn(line -> line.isReplacedBy(List.of("escrowmq.storage.jdbc.password")))
        .extracting(SettingsReport.Line::setting)
        .containsExactly("escrowmq.storage.jdbc.password-file");
    assertThat(CommandSettingsBinder.bind(Map.of("escrowmq.preset", "production")).storage())
        .extracting(storage -> storage.retention().maxAge())
        .isEqualTo(Duration.ofDays(7));
  }

  @Test
  void anUnknownPresetIsRefused() throws IOException {
    assertThat(report("escrowmq.preset: prod\n" + SERVER).problems())
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.where()).startsWith("escrowmq.preset=prod in ");
          assertThat(problem.why()).endsWith("one of production");
        });
  }

  @ParameterizedTest
  @CsvSource({"ca.crt", "admin-secret", "encryption-keys", "database-password"})
  void aMissingFileIsOneProblemThatNamesThePreset(String name) throws IOException {
    Files.delete(directory.resolve(name));

    List<NodeStartException> problems = report(PRESET + SERVER).problems();

    assertThat(problems).hasSize(1);
    assertThat(problems.getFirst().where()).endsWith("=" + path(name));
    assertThat(problems.getFirst().why()).contains("escrowmq.preset=production chose this path");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\"\"", "${NO_SUCH_VARIABLE:}"})
  void anEmptyValueDoesNotShortenTheRetention(String empty) throws IOException {
    String retention = "escrowmq.storage.retention.max-age: " + empty + "\n";

    List<NodeStartException> problems = report(PRESET + SERVER + retention).problems();

    assertThat(problems).hasSize(1);
    assertThat(problems.getFirst().where()).startsWith("escrowmq.storage.retention.max-age=");
    assertThat(problems.getFirst().why()).contains("hides the value 7d");
    assertThat(report(retention).problems()).as("without the preset").isEmpty();
  }

  @Test
  void anEmptyPathMeansNoFile() throws IOException {
    Files.delete(directory.resolve("encryption-keys"));

    assertThat(report(PRESET + SERVER + "escrowmq.security.encryption-key-file:\n").problems())
        .isEmpty();
  }

  private static Map<String, String> supplied(SettingsReport report) {
    return report.set().stream()
        .filter(line -> line.origin().equals("escrowmq.preset"))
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

  /** Returns the environment of a server that the launcher has started with the file. */
  private StandardEnvironment start(String text, Map<String, Object> variables, String... arguments)
      throws IOException {
    StandardEnvironment environment = new StandardEnvironment();
    MutablePropertySources sources = environment.getPropertySources();
    sources.forEach(source -> sources.remove(source.getName()));
    sources.addLast(new SimpleCommandLinePropertySource(arguments));
    sources.addLast(
        new SimpleCommandLinePropertySource(
            "launcher", new String[] {"--spring.config.additional-location=file:" + write(text)}));
    sources.addLast(
        new SystemEnvironmentPropertySource(
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables));
    ConfigDataEnvironmentPostProcessor.applyTo(environment);
    ConfigurationPropertySources.attach(environment);
    new SettingsGuard(Supplier::get).check(environment);
    return environment;
  }
}
