package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.FragileStorageProvider;
import io.escrowmq.server.files.SettingsProblems;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Compares the settings file of an installation with the settings in the code. With {@code
 * -Descrowmq.docs.update=true}, regenerates the file.
 */
final class InstalledSettingsTest {

  private static final Path FILE =
      Path.of("..", "tools", "packaging", "src", "main", "dist", "conf", "escrowmq.yaml");

  private static final String INTRODUCTION =
      """
      # Settings of an EscrowMQ server, each with its default. To change a setting, remove its '#' and restart the
      # server. Each line is one setting, without indentation.
      # Durations are written 500ms, 6s, 10m, 1h30m or 7d, sizes 64KB, 16MB or 10GB.
      # 'mq config check' shows the effective settings and any errors. The manual is in the folder docs.
      """;

  private static final String FRAMEWORK =
      """

      # ---- REST API, health and metrics ----

      # Port; 0 picks a free one.
      #server.port: 8080
      # Address. Default: as escrowmq.bind-address.
      #server.address:
      # PEM files of the server's certificate chain and its key. Default: on a network, tls.crt and tls.key beside this file.
      #server.ssl.certificate:
      #server.ssl.certificate-private-key:
      # Log level: ERROR, WARN, INFO or DEBUG.
      #logging.level.io.escrowmq: INFO
      """;

  @TempDir private Path directory;

  @Test
  void theFileSaysWhatTheCodeDoes() throws IOException {
    String wanted = text();
    if (Boolean.getBoolean("escrowmq.docs.update")) {
      Files.createDirectories(FILE.getParent());
      Files.writeString(FILE, wanted);
    }
    assertThat(Files.readString(FILE))
        .as("run this test with -Descrowmq.docs.update=true to write the file")
        .isEqualTo(wanted);
  }

  @Test
  void itsDefaultsMeanTheSameAsNothing() throws IOException {
    String all =
        text()
            .lines()
            // An outbox or link exists by being named, and a port for gRPC that is set
            // has to be free.
            .filter(line -> !line.matches("#escrowmq.(outbox.*|link.*|grpc.port: .*)"))
            .map(line -> line.matches("#[a-z.-]+: .+") ? line.substring(1) : line)
            .collect(Collectors.joining("\n"));
    assertThat(all).contains("\nescrowmq.storage.type: commitlog\n");
    assertThat(read(all).withPluginOptions(Map.of(), Map.of()))
        .isEqualTo(read("").withPluginOptions(Map.of(), Map.of()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mysql"})
  void theSettingsOfTheProductionGuideAreAccepted(String vendor) throws IOException {
    String page = Files.readString(Path.of("..", "docs", "operating", "production.md"));
    String file =
        Pattern.compile("(?s)server-settings(?: on " + vendor + ")? -->\n```yaml\n(.*?)```")
            .matcher(page)
            .results()
            .map(block -> block.group(1))
            .collect(Collectors.joining());

    assertThat(file).contains("url: jdbc:" + vendor);
    assertThat(read(file).bindAddress()).isEqualTo("0.0.0.0");
    assertThat(read(file).cluster().shards()).isEqualTo(3);
  }

  private EscrowSettings read(String text) throws IOException {
    Path file = Files.writeString(directory.resolve("escrowmq.yaml"), text);
    StandardEnvironment environment = new StandardEnvironment();
    // Ignores the system properties and environment variables of the test's JVM.
    environment.getPropertySources().stream()
        .toList()
        .forEach(source -> environment.getPropertySources().remove(source.getName()));
    environment
        .getPropertySources()
        .addFirst(new MapPropertySource("test", Map.of("spring.config.location", "file:" + file)));
    ConfigDataEnvironmentPostProcessor.applyTo(environment);
    ConfigurationPropertySources.attach(environment);
    SettingsProblems problems = new SettingsProblems();
    new UnknownKeyCheck(SettingsCatalog.instance()).check(environment, problems);
    problems.throwIfAny();
    return SettingsBinder.bind(environment);
  }

  private static String text() {
    StringBuilder text = new StringBuilder(INTRODUCTION);
    String part = "";
    for (SettingDescriptor settingDescriptor : FragileStorageProvider.settingsOfTheProduct()) {
      String next = part(settingDescriptor.key());
      if (!next.equals(part)) {
        text.append("\n# ---- ").append(next).append(" ----\n\n");
        part = next;
      }
      boolean literal = settingDescriptor.defaultText().matches("`[^`]*`");
      String sentence = literal ? "" : " Default: " + settingDescriptor.defaultText() + ".";
      text.append("# ")
          .append((settingDescriptor.description() + sentence).replace("`", ""))
          .append('\n');
      text.append('#')
          .append(
              settingDescriptor
                  .key()
                  .replace("databases.<name>", "databases.second")
                  .replace("<name>", "bank"))
          .append(':');
      if (literal) {
        text.append(' ').append(scalar(settingDescriptor.defaultText().replace("`", "")));
      }
      text.append('\n');
    }
    return text.append(FRAMEWORK).toString();
  }

  /** Returns the heading of the file's section that contains the setting. */
  private static String part(String key) {
    String[] words = key.split("\\.", -1);
    return switch (words.length) {
      case 2 -> "server";
      case 3 -> words[1];
      default ->
          words[1].equals("outbox")
              ? words[1] + ", here one called bank"
              : words[1] + " " + words[2];
    };
  }

  private static String scalar(String value) {
    return value.isEmpty() || value.startsWith("*") ? "'" + value + "'" : value;
  }
}
