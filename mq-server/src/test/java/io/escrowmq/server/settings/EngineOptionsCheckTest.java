package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.as;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsProblems;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

final class EngineOptionsCheckTest {

  @Test
  void whatOnlyTheEngineKnowsIsToldAtOnce() {
    assertThat(
            problems(
                Map.of(
                    "escrowmq.storage.commitlog.ring-bytes", "3MB",
                    "escrowmq.storage.commitlog.group-bytes", "1KB")))
        .anySatisfy(problem ->
            assertThat(problem).contains("commitlog.ring-bytes=3MB", "power of two, got 3MB"))
        .anySatisfy(problem ->
            assertThat(problem).contains("commitlog.group-bytes=1KB", "between 4KB and 64MB"))
        .hasSize(2);
  }

  @Test
  void theSettingIsNamedAsPeopleWriteItAndSecretsAreNotShown() {
    assertThat(
            problems(
                Map.of(
                    "escrowmq.storage.type", "jdbc",
                    "escrowmq.storage.jdbc.url", "jdbc:oracle:thin:@db?password=secret",
                    "escrowmq.storage.jdbc.write-deadline", "20ms")))
        .anySatisfy(problem ->
            assertThat(problem).contains("jdbc.url", "jdbc:oracle").doesNotContain("secret"))
        .anySatisfy(problem -> assertThat(problem).contains("jdbc.write-deadline=20ms"))
        .hasSize(2);
  }

  @Test
  void anEngineHearsWhatIsSetForItInItsOwnWords() {
    Map<String, Object> written =
        Map.of(
            "escrowmq.storage.type", "JDBC",
            "escrowmq.storage.jdbc.url", " jdbc:h2:mem:a ",
            "escrowmq.storage.jdbc.schema", "Validate",
            "escrowmq.storage.jdbc.write-deadline", "1 s",
            "escrowmq.storage.jdbc.tail-cache", "2MB",
            "escrowmq.storage.jdbc.reader-connections", 3,
            "escrowmq.storage.commitlog.ring-bytes", "1MB");

    assertThat(NodeSettingsFactory.storage(SettingsBinder.bind(environment(written))).options())
        .containsExactlyInAnyOrderEntriesOf(
            Map.of(
                "url", "jdbc:h2:mem:a",
                "schema", "Validate",
                "write-deadline-ms", "1000",
                "tail-cache-bytes", "2097152",
                "reader-connections", "3"));
    assertThat(problems(written, "escrowmq.storage.jdbc.pending-bytes", "1MB"))
        .singleElement(as(STRING))
        .contains("jdbc.pending-bytes=1MB");
  }

  @Test
  void aPasswordMayStandInAFileOfItsOwn(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("password"), "\uFEFFs3cret$ \r\n");
    Map<String, Object> written =
        Map.of(
            "escrowmq.storage.type", "jdbc",
            "escrowmq.storage.jdbc.url", "jdbc:h2:mem:a",
            "escrowmq.storage.jdbc.password-file", file.toString(),
            "escrowmq.outbox.bank.url", "jdbc:h2:mem:b",
            "escrowmq.outbox.bank.password-file", file.toString());
    EscrowSettings settings = SettingsBinder.bind(environment(written));

    assertThat(NodeSettingsFactory.storage(settings).options())
        .containsEntry("password", "s3cret$")
        .containsEntry("password-file", file.toString());
    assertThat(settings.outbox().get("bank").database("bank").password().current())
        .isEqualTo("s3cret$");
    assertThat(problems(written, "escrowmq.storage.jdbc.password", "other"))
        .singleElement(as(STRING))
        .contains("jdbc.password-file=", "jdbc.password is set too");
    assertThat(problems(written, "escrowmq.storage.jdbc.password-file", file + "x"))
        .singleElement(as(STRING))
        .contains("jdbc.password-file=", "NoSuchFile");
  }

  private static List<String> problems(Map<String, Object> written, String setting, String value) {
    Map<String, Object> all = new HashMap<>(written);
    all.put(setting, value);
    return problems(all);
  }

  private static StandardEnvironment environment(Map<String, Object> written) {
    StandardEnvironment environment = new StandardEnvironment();
    environment.getPropertySources().addFirst(new MapPropertySource("test", written));
    ConfigurationPropertySources.attach(environment);
    return environment;
  }

  private static List<String> problems(Map<String, Object> written) {
    StandardEnvironment environment = environment(written);
    SettingsProblems problems = new SettingsProblems();
    EngineOptionsCheck.check(environment, SettingsBinder.bind(environment), problems);
    NodeStartException refused =
        assertThatExceptionOfType(NodeStartException.class)
            .isThrownBy(problems::throwIfAny)
            .actual();
    return Stream.concat(Stream.of(refused), Stream.of(refused.getSuppressed()))
        .map(Throwable::toString)
        .toList();
  }
}
