package io.escrowmq.rocksdb.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Machines whose temporary directory cannot be used. */
final class RocksDbLibraryLoaderTest {

  @TempDir private Path folder;

  @Test
  void theNextFolderIsTriedAndLeftClean() {
    RocksDbLibraryLoader.load(List.of(folder.resolve("missing"), folder));
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void ifNoneWillDoEachIsNamed() throws Exception {
    Path file = Files.createFile(folder.resolve("file"));
    Path missing = folder.resolve("missing");
    assertThatThrownBy(() -> RocksDbLibraryLoader.load(List.of(missing, file)))
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContainingAll(missing.toString(), file.toString());
  }
}
