package io.escrowmq.rehearsal.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.json.JsonMapper;

/**
 * Checks the manual against the rehearsal without starting either. The server's {@code
 * InstalledSettingsTest} validates the server's settings.
 */
final class ManualTest {
  private static final Path TREE = Path.of("../..");
  private final Substitutions substitutions =
      new Substitutions("127.1.2.", 20_000, Duration.ofSeconds(45));

  @ParameterizedTest
  @EnumSource
  void theManualHasExactlyTheStepsThatTheRehearsalRuns(Vendor vendor) throws IOException {
    Pattern call = Pattern.compile("\\.(?:follow|properties)\\(\"([a-z-]+)\"\\)");
    Set<String> steps = new HashSet<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        call.matcher(Files.readString(file)).results().forEach(match -> steps.add(match.group(1)));
      }
    }
    assertThat(Manual.read(TREE, vendor).blocks())
        .extracting(Manual.Block::step)
        .isNotEmpty()
        .hasSameElementsAs(steps);
  }

  @ParameterizedTest
  @EnumSource
  void noBlockReachesBeyondItsMachine(Vendor vendor) throws IOException {
    for (Manual.Block block : Manual.read(TREE, vendor).blocks()) {
      assertThat(adapt(block.text()))
          .as(block.source())
          .doesNotContain(".example", "0.0.0.0", "'*'", "localhost:")
          .doesNotContainPattern("[\\s='\":]/(?!machine/|api/v1/)\\w");
    }
  }

  @ParameterizedTest
  @EnumSource
  void yamlBlocksParseAndNameTheirFiles(Vendor vendor) throws IOException {
    assertThat(Manual.read(TREE, vendor).blocks())
        .filteredOn(block -> block.language().equals("yaml"))
        .isNotEmpty()
        .allSatisfy(block -> {
          assertThat(block.file()).endsWith(".yaml");
          assertThat(new Yaml().<Map<String, Object>>load(adapt(block.text()))).isNotEmpty();
        });
  }

  @Test
  void aServerListensOnlyOnItsMachine() throws IOException {
    String settings = Manual.read(TREE, Vendor.POSTGRESQL).step("server-settings").getLast().text();

    assertThat(new Yaml().<Map<String, Object>>load(adapt(settings)))
        .containsEntry("escrowmq.bind-address", "127.1.2.2")
        .containsEntry("escrowmq.data-dir", "/machine/var/lib/escrowmq")
        .containsEntry("server.port", substitutions.port(8080))
        .containsEntry("escrowmq.storage.retention.max-age", "45s");
    substitutions.keepDocumentedRetention();
    assertThat(adapt(settings)).doesNotContain("retention");
  }

  @Test
  void theSpringSettingsExist() throws IOException {
    Properties settings = new Properties();
    settings.load(
        new StringReader(
            Manual.read(TREE, Vendor.POSTGRESQL).step("spring-settings").getFirst().text()));
    List<String> known = new ArrayList<>();
    for (URL metadata :
        Collections.list(
            getClass()
                .getClassLoader()
                .getResources("META-INF/spring-configuration-metadata.json"))) {
      try (InputStream json = metadata.openStream()) {
        known.addAll(new JsonMapper().readTree(json).path("properties").findValuesAsString("name"));
      }
    }
    assertThat(settings.stringPropertyNames())
        .filteredOn(key -> !key.startsWith("spring.ssl.bundle."))
        .isNotEmpty()
        .isSubsetOf(known);
  }

  @Test
  void anUnmarkedBlockIsRefusedWithItsLine() {
    assertThatThrownBy(() -> Manual.parse("page.md", "Text\n\n```sh\nls\n```\n", Vendor.MYSQL))
        .hasMessageStartingWith("page.md:3: ");
  }

  @Test
  void db1IsThePrimaryAfterAFailoverToo() {
    assertThat(adapt("db1.bank.example:5432")).isEqualTo("127.1.2.4:20000");
    substitutions.exchangeHosts("db1", "db2");
    assertThat(adapt("db1.bank.example:5432")).isEqualTo("127.1.2.5:20000");
  }

  private String adapt(String text) {
    return substitutions.apply(text, "127.1.2.2", Path.of("/machine"));
  }
}
