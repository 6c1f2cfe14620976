package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Checks the structure of container images that are built from a few small files. */
final class ContainerImageTest {

  private static final JsonMapper JSON = new JsonMapper();

  @TempDir private Path directory;

  @Test
  void anImageIsBuiltUponNothingOrUponAnother() throws IOException {
    Path alone = image(null, "alone.tar");
    JsonNode manifest = entries(alone).get("manifest.json").get(0);
    assertThat(manifest.at("/RepoTags/0").asString()).isEqualTo("escrowmq:1.2.3");
    assertThat(manifest.path("Layers").size()).isEqualTo(2);
    JsonNode config = entries(alone).get("config.json").path("config");
    assertThat(config.path("User").asString()).isEqualTo("10001:10001");
    assertThat(config.at("/Entrypoint/0").asString()).isEqualTo("/opt/escrowmq/runtime/bin/java");
    assertThat(config.path("Entrypoint").toString())
        .as("arguments would override JDK_JAVA_OPTIONS")
        .contains("-XX:Flags=")
        .doesNotContain("HeapFreeRatio", "InitiatingHeapOccupancyPercent");
    assertThat(config.path("Volumes").has("/var/lib/escrowmq")).isTrue();

    JsonNode upon = entries(image(alone, "upon.tar")).get("manifest.json").get(0).path("Layers");
    assertThat(upon.size()).isEqualTo(4);
    assertThat(upon.get(0)).isEqualTo(manifest.at("/Layers/0"));
    assertThat(upon.get(1)).isEqualTo(manifest.at("/Layers/1"));
  }

  private Path image(Path base, String name) throws IOException {
    Path home = Files.createDirectories(directory.resolve("home").resolve(name));
    Files.writeString(home.resolve("LICENSE"), "for " + name);
    Path java = Files.writeString(directory.resolve("java"), "a runtime");
    SourceTree tree = new SourceTree(directory, "1.2.3", Instant.EPOCH);
    Path target = directory.resolve(name);
    ContainerImage.write(
        new InstallationLayout(home, tree),
        base,
        Map.of(ContainerImage.RUNTIME + "/bin/java", java),
        directory.resolve("scratch"),
        target);
    return target;
  }

  /** The JSON files of an image. */
  private static Map<String, JsonNode> entries(Path image) throws IOException {
    Map<String, JsonNode> found = new HashMap<>();
    try (TarArchiveInputStream tar =
        new TarArchiveInputStream(new BufferedInputStream(Files.newInputStream(image)))) {
      for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        if (entry.getName().endsWith(".json")) {
          found.put(entry.getName(), JSON.readTree(tar.readAllBytes()));
        }
      }
    }
    return found;
  }
}
