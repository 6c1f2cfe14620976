package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.TableProperties;

/** Verifies that damage to the files of the views is reported. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DamagedViewsTest {

  private static final int HEADER_BYTES = 7;
  private static final int TYPE_AT = 6;

  @TempDir Path directory;

  /** Without the repair before opening, RocksDB would loop forever on this manifest. */
  @Test
  void aFlippedBitInTheManifestIsNoticed() throws IOException {
    ViewStore.open(directory).close();
    ViewStore.open(directory).close();
    Path manifest = manifests().getLast();
    byte[] content = Files.readAllBytes(manifest);
    ByteBuffer header = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
    int second = HEADER_BYTES + Short.toUnsignedInt(header.getShort(Integer.BYTES));
    assertThat(content[second + TYPE_AT]).isEqualTo((byte) 1);
    content[second + TYPE_AT] = 5;
    Files.write(manifest, content);
    assertThatThrownBy(() -> ViewStore.open(directory))
        .isInstanceOf(StorageException.Corrupt.class)
        .hasMessageContaining("the views in");
  }

  /** If a read error were mistaken for an empty table, decisions could be reversed. */
  @Test
  void aLastRowThatCannotBeReadIsAnError() throws Exception {
    byte[] last = RowKeys.decidedAt(Long.MAX_VALUE, new HoldId(-1, -1));
    try (LogViews views = LogViews.open(directory, at -> 0)) {
      for (int i = 0; i < 10_000; i++) {
        HoldDecision decision = new HoldDecision(true, 1, 5, i);
        views.stage(new ViewEffect.DecisionRestored(new HoldId(1, i), decision, Optional.empty()));
      }
      views.publish();
      views.checkpoint(new LogViews.Checkpoint(1, 1, 1, LogViews.AppliedEntry.NONE), true);
    }
    damageLastBlock(ViewFamily.DECIDED_AT);
    try (ViewStore store = ViewStore.open(directory)) {
      assertThatThrownBy(() -> store.floorKey(ViewFamily.DECIDED_AT, last))
          .isInstanceOf(StorageException.class)
          .hasMessageContaining("reading");
    }
  }

  private void damageLastBlock(ViewFamily family) throws Exception {
    List<ViewFamily> families = List.of(ViewFamily.values());
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    List<ColumnFamilyDescriptor> descriptors =
        families.stream().map(each -> new ColumnFamilyDescriptor(each.storedName())).toList();
    Path file;
    long end;
    try (RocksDB database = RocksDB.openReadOnly(directory.toString(), descriptors, handles)) {
      Map.Entry<String, TableProperties> table =
          database
              .getPropertiesOfAllTables(handles.get(families.indexOf(family)))
              .entrySet()
              .iterator()
              .next();
      file = Path.of(table.getKey());
      end = table.getValue().getDataSize();
      handles.forEach(ColumnFamilyHandle::close);
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      assertThat(channel.write(ByteBuffer.allocate(100), end - 200)).isEqualTo(100);
    }
  }

  private List<Path> manifests() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("MANIFEST-"))
          .sorted()
          .toList();
    }
  }
}
