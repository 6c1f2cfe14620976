package io.escrowmq.spi.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryLockIT {

  @TempDir Path directory;

  @Test
  void aSecondTryInTheSameProcessDoesNotGiveTheLockAway() throws Exception {
    Path store = directory.resolve("store");
    Path detour = Files.createSymbolicLink(directory.resolve("detour"), store);
    try (DirectoryLock _ = DirectoryLock.take(store)) {
      for (Path path : new Path[] {store, detour}) {
        assertThatThrownBy(() -> DirectoryLock.take(path))
            .isInstanceOf(StorageException.Unavailable.class)
            .hasMessageContaining("process " + ProcessHandle.current().pid());
      }
      assertThat(isFreeForAnotherProcess(store)).isFalse();
    }
    assertThat(isFreeForAnotherProcess(store)).isTrue();
    DirectoryLock.take(detour).close();
  }

  private static boolean isFreeForAnotherProcess(Path store) throws Exception {
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                OtherProcess.class.getName(),
                store.resolve("LOCK").toString())
            .inheritIO()
            .start();
    assertThat(other.waitFor(60, TimeUnit.SECONDS)).isTrue();
    return other.exitValue() == 0;
  }

  /** Ends with 0 if it gets the lock, with 3 if not. */
  static final class OtherProcess {
    public static void main(String[] arguments) throws IOException {
      try (FileChannel channel = FileChannel.open(Path.of(arguments[0]), StandardOpenOption.WRITE);
          FileLock lock = channel.tryLock()) {
        System.exit(lock == null ? 3 : 0);
      }
    }
  }
}
