package io.escrowmq.server.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ChildLauncherTest {

  @Test
  void aCopiedServerIgnoresTheFolderInItsAotCache(@TempDir Path copy) throws IOException {
    Path cached = Path.of("/original/mq-server.jar");
    Path jar = Files.createFile(copy.resolve("mq-server.jar"));

    assertThat(ChildLauncher.serverJar(cached, "other.jar" + File.pathSeparator + jar))
        .isEqualTo(jar.toRealPath());
    assertThat(ChildLauncher.serverJar(cached, "other.jar")).isEqualTo(cached);
  }
}
