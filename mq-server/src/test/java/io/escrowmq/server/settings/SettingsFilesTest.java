package io.escrowmq.server.settings;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** Settings in files, as the framework finds them. */
final class SettingsFilesTest {

  private static final String PROPERTIES =
      """
      escrowmq.data-dir=./größe\s
      escrowmq.remoting.idle-timeout = 2 min
      escrowmq.storage.type=RocksDB
      escrowmq.storage.jdbc.password=a${b}c$
      escrowmq.cluster.name=007
      """;

  private static final String YAML =
      """
      escrowmq:
        data-dir: ./größe
        remoting: {idle-timeout: 2 min}
        storage:
          type: RocksDB
          jdbc: {password: "a${b}c$"}
        cluster:
          name: 007  # a name, no number
      """;

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"properties", "yaml"})
  void meanTheSameHoweverTheyWereSaved(String kind) throws IOException {
    String text = kind.equals("yaml") ? YAML : PROPERTIES;
    for (String saved :
        List.of(text, "\uFEFF" + text, text.replace("\n", "\r\n"), "\uFEFF" + text + "\n \n")) {
      for (Charset charset : List.of(UTF_8, UTF_16)) {
        EscrowSettings settings = read("application." + kind, saved.getBytes(charset));
        assertThat(settings.dataDir()).isEqualTo(Path.of("größe"));
        assertThat(settings.protocols().get("remoting")).containsEntry("idle-timeout", "120000");
        assertThat(settings.storage().type()).isEqualTo("rocksdb");
        assertThat(settings.storage().engines().get("jdbc").get("password")).isEqualTo("a${b}c$");
        assertThat(settings.cluster().name()).isEqualTo("007");
      }
    }
  }

  @Test
  void propertiesInLatin1AreStillRead() throws IOException {
    assertThat(read("application.properties", PROPERTIES.getBytes(ISO_8859_1)).dataDir())
        .isEqualTo(Path.of("größe"));
  }

  /**
   * A wrongly guessed encoding could change the data directory's name, and the server would start
   * with an empty store.
   */
  @ParameterizedTest
  @ValueSource(strings = {"größe \u0080", "größe Ã¶"})
  void propertiesInAnUnknownEncodingAreRefused(String letters) {
    byte[] saved = ("escrowmq.data-dir=./" + letters).getBytes(ISO_8859_1);
    assertThatExceptionOfType(NodeStartException.class)
        .isThrownBy(() -> read("application.properties", saved))
        .satisfies(e -> assertThat(e.why()).contains("line 1", "save the file as UTF-8"));
  }

  @Test
  void aDirectoryWithAMisreadNameIsNotPassedOver() throws IOException {
    Path meant = directory.resolve("größe");
    MisreadDirectoryCheck.check(meant + " ", meant);
    Path misread =
        Files.createDirectory(directory.resolve(new String("größe".getBytes(UTF_8), ISO_8859_1)));
    assertThatExceptionOfType(NodeStartException.class)
        .isThrownBy(() -> MisreadDirectoryCheck.check(meant.toString(), meant))
        .satisfies(e -> assertThat(e.remedy()).contains("mv '" + misread + "' '" + meant + "'"));
    Files.createDirectory(meant);
    MisreadDirectoryCheck.check(meant.toString(), meant);
  }

  @Test
  void aReferenceInASecretIsOneOnlyIfItIsAll() throws IOException {
    String reference = "x.y: from elsewhere\nescrowmq.storage.jdbc.password: ${x.y}";
    assertThat(
            read("application.yaml", reference.getBytes(UTF_8))
                .storage()
                .engines()
                .get("jdbc")
                .get("password"))
        .isEqualTo("from elsewhere");
    String part = "x.y: from elsewhere\nescrowmq.storage.jdbc.password: a${x.y}";
    assertThat(
            read("application.yaml", part.getBytes(UTF_8))
                .storage()
                .engines()
                .get("jdbc")
                .get("password"))
        .isEqualTo("a${x.y}");
  }

  @Test
  void aFileThatCannotBeUnderstoodIsNamedWithItsLine() {
    assertThatExceptionOfType(NodeStartException.class)
        .isThrownBy(() -> read("application.yaml", "escrowmq:\n\tcluster:\n".getBytes(UTF_8)))
        .satisfies(e -> {
          assertThat(e.where()).contains("application.yaml").endsWith("line 2");
          assertThat(e.remedy()).contains("tabs");
        });
    assertThatExceptionOfType(NodeStartException.class)
        .isThrownBy(() -> read("application.yaml", "a: 1\nb: größe\n".getBytes(ISO_8859_1)))
        .satisfies(e -> assertThat(e.why()).contains("line 2", "UTF-8"));
  }

  @Test
  void aWrongValueIsNamedWithItsLine() {
    String text = "# first\nescrowmq.remoting.port=70000\nescrowmq.remoting.idle-timeout=120\n";
    assertThatExceptionOfType(NodeStartException.class)
        .isThrownBy(() -> read("application.properties", text.getBytes(UTF_8)))
        .satisfies(e -> {
          assertThat(e.where()).contains("port=70000 in ", "application.properties", " 2:");
          assertThat(e.getSuppressed())
              .singleElement()
              .asString()
              .contains("application.properties", " 3:", "idle-timeout");
        });
  }

  private EscrowSettings read(String name, byte[] content) throws IOException {
    Path file = Files.write(directory.resolve(name), content);
    StandardEnvironment environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addFirst(new MapPropertySource("test", Map.of("spring.config.location", "file:" + file)));
    ConfigDataEnvironmentPostProcessor.applyTo(environment);
    ConfigurationPropertySources.attach(environment);
    try {
      return SettingsBinder.bind(environment);
    } finally {
      Files.delete(file);
    }
  }
}
