package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** The settings of further databases, from every source, at the start and while a server runs. */
final class DatabaseSettingsTest {

  private static final String PREFIX = "escrowmq.storage.jdbc.databases.";
  private static final String VARIABLE = "ESCROWMQ_STORAGE_JDBC_DATABASES_";
  private static final String HOME =
      """
      escrowmq.storage.type: jdbc
      escrowmq.storage.jdbc:
        url: jdbc:postgresql://db1/messages?sslmode=verify-full
        username: mq
        password: of-home
        reader-connections: 5
        write-deadline: 1s
      """;

  private final List<String> arguments = new ArrayList<>();
  private final Map<String, Object> variables = new HashMap<>();
  @TempDir private Path directory;
  private Path file;

  @BeforeEach
  void writeTheFile() throws IOException {
    file = Files.writeString(directory.resolve("escrowmq.yaml"), HOME);
  }

  @Test
  void aDatabaseInheritsTuningButNeitherCredentialsNorTls() throws IOException {
    Files.writeString(
        file,
        HOME.replace("verify-full", "require")
            + "  databases.second: {url: 'jdbc:postgresql://db2/messages', write-deadline: 2s}");

    JdbcOptions home = options(start());
    JdbcOptions second = home.databases().get("second");

    assertThat(List.of(home.name(), second.name())).containsExactly("home", "second");
    assertThat(second.url().text()).isEqualTo("jdbc:postgresql://db2/messages");
    assertThat(second.url().parameters()).isEqualTo(Map.of("sslmode", "verify-full"));
    assertThat(second.username() + second.password().current()).isEmpty();
    assertThat(second.readerConnections()).isEqualTo(5);
    assertThat(List.of(home.writeDeadlineMs(), second.writeDeadlineMs()))
        .containsExactly(1000L, 2000L);
  }

  @Test
  void filesArgumentsAndVariablesDescribeOneDatabaseTogether() throws IOException {
    Files.writeString(file, HOME + "spring.config.import: more.properties");
    Files.writeString(
        directory.resolve("more.properties"), PREFIX + "eu-west.url=jdbc:postgresql://db2/mq");
    arguments.add("--" + PREFIX + "eu-west.username=west");
    variables.put(VARIABLE + "EUWEST_PASSWORD", "\"a${b:c}\"");
    variables.put(VARIABLE + "DB3_URL", "jdbc:postgresql://db3/mq");
    variables.put(VARIABLE + "DB3_READER_CONNECTIONS", "3");

    Map<String, JdbcOptions> databases = options(start()).databases();

    assertThat(databases).containsOnlyKeys("eu-west", "db3");
    assertThat(databases.get("eu-west").username()).isEqualTo("west");
    assertThat(databases.get("eu-west").password().current()).isEqualTo("\"a${b:c}\"");
    assertThat(databases.get("db3").readerConnections()).isEqualTo(3);
  }

  @Test
  void aPasswordRotatesWithoutTheOthers() throws IOException {
    Path password = Files.writeString(directory.resolve("password"), "old\n");
    arguments.add("--" + PREFIX + "second.url=jdbc:postgresql://db2/mq");
    arguments.add("--" + PREFIX + "second.password-file=" + password);
    JdbcOptions home = options(start());
    assertThat(home.databases().get("second").password().current()).isEqualTo("old");

    Files.writeString(password, "new\n");

    assertThat(home.databases().get("second").password().current()).isEqualTo("new");
    assertThat(home.password().current()).isEqualTo("of-home");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          second.pasword: hunter2                          | Did you mean 'escrowmq.storage.jdbc.databases.second.password'?
          second.tail-cache: 1MB                           | Unknown setting
          second.url: jdbc:oracle:thin:@db?password=hunter2 | databases.second.url
          second.url: jdbc:mysql://db2/mq?password=hunter2 | must be of one product
          second.password-file: missing                    | databases.second.password-file=missing
          second.write-deadline: 20ms                      | databases.second.write-deadline=20ms
          third.password: hunter2                          | databases.third.url is missing
          home.url: jdbc:postgresql://db2/mq               | home is the name of the database of
          Third.url: jdbc:postgresql://db2/mq              | Use lower-case letters
          eu_west.url: jdbc:postgresql://db2/mq            | Use lower-case letters
          sec-ond.url: jdbc:postgresql://db3/mq            | differ only in hyphens
          a23456789012345678901234567890123.url: jdbc:postgresql://db2/mq | at most 32
          """)
  void aMistakeIsNamedWithoutThePassword(String line, String expected) throws IOException {
    Files.writeString(file, HOME + "  databases.second.url: jdbc:postgresql://db2/mq");
    StorageSettingsReloader server = start();
    String second =
        line.startsWith("second.url") ? "" : "    second.url: jdbc:postgresql://db2/mq\n";
    Files.writeString(file, HOME + "  databases:\n" + second + "    " + line);

    assertThatThrownBy(server::get)
        .isInstanceOfSatisfying(
            StorageException.class,
            e ->
                assertThat(e.getMessage() + e.remedy())
                    .contains(expected)
                    .doesNotContain("hunter2"));
  }

  @Test
  void aVariableWithAnUnderscoreInTheNameIsRefusedWithItsSpelling() {
    variables.put(VARIABLE + "EU_WEST_URL", "jdbc:postgresql://db2/mq");

    assertThatThrownBy(start()::get)
        .isInstanceOfSatisfying(
            StorageException.class, e -> assertThat(e.remedy()).contains(VARIABLE + "EUWEST_URL"));
  }

  @Test
  void aRunningServerReadsItsFileAgain() throws IOException {
    StorageSettingsReloader server = start();
    assertThat(options(server).databases()).isEmpty();

    Files.writeString(file, HOME + "  databases.second.url: jdbc:postgresql://db2/mq");
    assertThat(options(server).databases()).containsOnlyKeys("second");

    Files.writeString(file, HOME + "\tbroken");
    assertThatThrownBy(server::get).hasMessageContaining("A file cannot be parsed");

    Files.delete(file);
    assertThatThrownBy(server::get).hasMessageContainingAll("cannot be read", "escrowmq.yaml");
  }

  @Test
  void theReportListsADatabaseAndMarksItsPassword() throws IOException {
    Files.writeString(
        file, HOME + "  databases.second: {url: 'jdbc:postgresql://db2/mq', password: hunter2}");

    SettingsReport report = SettingsReport.of(file);

    assertThat(report.set())
        .filteredOn(line -> line.setting().startsWith(PREFIX))
        .extracting(line -> line.setting().substring(PREFIX.length()) + " " + line.isSecret())
        .containsExactly("second.password true", "second.url false");
  }

  private static JdbcOptions options(StorageSettingsReloader server) {
    return JdbcOptions.of(server.get().options());
  }

  private StorageSettingsReloader start() {
    StandardEnvironment environment = new StandardEnvironment();
    MutablePropertySources sources = environment.getPropertySources();
    sources.forEach(source -> sources.remove(source.getName()));
    arguments.add("--spring.config.location=file:" + file);
    sources.addLast(new SimpleCommandLinePropertySource(arguments.toArray(String[]::new)));
    sources.addLast(
        new SystemEnvironmentPropertySource(
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables));
    ConfigDataEnvironmentPostProcessor.applyTo(environment);
    ConfigurationPropertySources.attach(environment);
    return new StorageSettingsReloader(environment);
  }
}
