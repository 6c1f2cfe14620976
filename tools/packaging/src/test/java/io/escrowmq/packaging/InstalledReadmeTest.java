package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

final class InstalledReadmeTest {

  @Test
  void everyInstructionWorksWithoutTheSourceTree() throws IOException {
    String readme =
        InstalledReadme.of(Files.readString(Commands.tree().resolve("README.md")), "1.2.3");

    assertThat(readme).contains("Run `bin/mq install`", "escrowmq-1.2.3-maven.tar.gz");
    assertThat(readme.lines().filter(line -> line.contains("./mq ")))
        .allMatch(line -> line.contains("source tree"));
  }
}
