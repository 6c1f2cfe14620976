package io.escrowmq.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Modules are in the top-level folders that ARCHITECTURE.md describes. */
final class LayoutTest {

  @Test
  void modulesAreInTheDocumentedTopLevelFolders() throws IOException {
    Set<String> folders =
        Repository.modules().stream()
            .map(module -> module.split("/", -1)[0])
            .collect(Collectors.toSet());

    assertThat(folders)
        .containsExactlyInAnyOrder(
            "benchmarks",
            "clients",
            "core",
            "kits",
            "lib",
            "mq-server",
            "protocols",
            "samples",
            "spi-protocol",
            "spi-storage",
            "storage-commitlog",
            "storage-ignite",
            "storage-jdbc",
            "storage-raft",
            "storage-rocksdb",
            "tests",
            "tools",
            "tx-coordinator");
  }

  @Test
  void clientFoldersAreNamedAfterTheirArtifacts() throws IOException {
    List<String> clients =
        Repository.modules().stream().filter(path -> path.startsWith("clients/")).toList();

    assertThat(clients).contains("clients/escrowmq-light");
    for (String module : clients) {
      Path folder = Repository.ROOT.resolve(module);
      assertThat(folder.resolve("pom.xml"))
          .content()
          .contains("\n  <artifactId>" + folder.getFileName() + "</artifactId>");
    }
  }
}
