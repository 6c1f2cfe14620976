package io.escrowmq.database.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class DatabasePasswordIT {
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "runs mkfifo")
  void aNamedPipeIsNotReadAgain(@TempDir Path directory) throws Exception {
    Path pipe = directory.resolve("password");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    DatabasePassword password = new DatabasePassword("read at startup", pipe);

    assertThat(CompletableFuture.supplyAsync(password::current))
        .succeedsWithin(Duration.ofSeconds(30))
        .isEqualTo("read at startup");
  }
}
