package io.escrowmq.storage.raft.entries;

import static io.escrowmq.storage.raft.entries.DirectIoDisk.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.FaultyDisk.Call;
import io.escrowmq.spi.storage.testkit.FaultyDisk.Repeat;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.spi.storage.testkit.SyncRecorder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that after any disk fault, the log either has all synced entries or reports the damage.
 */
final class EntryLogTest {

  private static final long FILE_BYTES = 20 * 1024;
  private static final int LIVES = Integer.getInteger("escrowmq.lives", 20);
  private static final int STEPS = 150;

  @TempDir private Path folder;

  @Test
  void nothingAcknowledgedIsLostWhateverTheDiskDoes() throws IOException {
    long seed = Seeds.seed("EntryLogTest");
    for (int life = 0; life < LIVES; life++) {
      new Life(seed + life, folder.resolve(Integer.toString(life))).run();
    }
  }

  /** A log under test, with its expected entries. */
  private static final class Life {
    private final Random random;
    private final Path directory;
    private final FaultyDisk disk;
    private final NavigableMap<Long, EntryData> model = new TreeMap<>();
    private long first = 1;
    private long last;
    private EntryLog log;

    Life(long seed, Path directory) throws IOException {
      this.random = new Random(seed);
      this.directory = directory;
      this.disk = new FaultyDisk(seed);
      this.log = EntryLog.open(disk, directory, FILE_BYTES);
    }

    void run() throws IOException {
      for (int step = 0; step < STEPS; step++) {
        if (random.nextInt(15) == 0) {
          Call call = random.nextBoolean() ? Call.WRITE : Call.FORCE;
          disk.fail(call, 1 + random.nextInt(4), Repeat.ONCE);
        }
        switch (random.nextInt(12)) {
          case 0 -> reopen(false);
          case 1 -> reopen(true);
          case 2 -> dropBefore(first + random.nextLong(last - first + 2));
          case 3 -> dropAfter(last - Math.min(last - first + 1, random.nextInt(8)));
          case 4 -> restart(last + 1 + random.nextInt(5));
          default -> append(1 + random.nextInt(5));
        }
        check();
      }
      log.close();
    }

    private void append(int count) throws IOException {
      List<EntryData> entries = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        int limit = random.nextInt(20) == 0 ? 30_000 : 2_000;
        // Large writes extend the file without zeros.
        byte[] bytes = new byte[random.nextInt(random.nextInt(100) == 0 ? 300_000 : limit)];
        random.nextBytes(bytes);
        entries.add(new EntryData(bytes, random.nextInt(10) == 0));
      }
      boolean done = attempt(() -> log.append(entries));
      // After a failure, the log may contain any prefix of the appended entries.
      long had = done ? last + count : log.last();
      assertThat(had).isBetween(last, last + count);
      for (int i = 0; last < had; i++) {
        model.put(++last, entries.get(i));
      }
    }

    private void dropBefore(long index) throws IOException {
      if (attempt(() -> log.dropBefore(index)) || log.first() == index) {
        first = index;
        last = Math.max(last, index - 1);
      }
    }

    private void dropAfter(long index) throws IOException {
      if (attempt(() -> log.dropAfter(index)) || log.last() == index) {
        last = index;
        model.tailMap(index, false).clear();
      }
    }

    private void restart(long next) throws IOException {
      if (attempt(() -> log.restart(next)) || log.last() == next - 1) {
        first = next;
        last = next - 1;
        model.clear();
      }
    }

    /** Applies a change. If the change fails, reopens the log and returns false. */
    private boolean attempt(Change change) throws IOException {
      try {
        change.make();
        return true;
      } catch (IOException e) {
        assertThatThrownBy(() -> log.append(List.of())).isInstanceOf(IOException.class);
        reopen(random.nextBoolean());
        return false;
      }
    }

    private void reopen(boolean powerCut) throws IOException {
      disk.heal();
      if (powerCut) {
        disk.crash();
      }
      log.close();
      log = EntryLog.open(disk, directory, FILE_BYTES);
    }

    private void check() throws IOException {
      assertThat(log.first()).isLessThanOrEqualTo(first); // files are dropped as a whole
      assertThat(log.last()).isEqualTo(last);
      assertThat(log.read(last + 1)).isNull();
      NavigableMap<Long, EntryData> kept = model.tailMap(first, true);
      for (var each : kept.entrySet()) {
        assertThat(log.read(each.getKey())).isEqualTo(each.getValue().bytes());
      }
      assertThat(log.marked().stream().filter(index -> index >= first))
          .containsExactlyElementsOf(
              kept.keySet().stream().filter(index -> model.get(index).marked()).toList());
    }
  }

  /** A modification of the log. */
  @FunctionalInterface
  private interface Change {
    void make() throws IOException;
  }

  @Test
  void damageIsToldFromAnInterruptedWrite() throws IOException {
    FaultyDisk disk = new FaultyDisk(1);
    try (EntryLog log = EntryLog.open(disk, folder, 1 << 20)) {
      for (int i = 0; i < 5; i++) {
        log.append(List.of(new EntryData(new byte[1000], false)));
      }
    }
    Path file = files().getFirst();
    flip(file, FileHeader.PAGE_BYTES + 3 * EntryRecordHeader.recordBytes(1000) + 500);
    assertThatThrownBy(() -> EntryLog.open(disk, folder, 1 << 20))
        .hasMessageContaining("damaged after entry 3");
    flip(file, FileHeader.PAGE_BYTES + 3 * EntryRecordHeader.recordBytes(1000) + 500);
    flip(file, FileHeader.PAGE_BYTES + 4 * EntryRecordHeader.recordBytes(1000) + 500);
    try (EntryLog log = EntryLog.open(disk, folder, 1 << 20)) {
      assertThat(log.last()).isEqualTo(4); // nothing says that the last one was ever synced
    }
    flip(file, 20);
    flip(file, 20 + FileHeader.PAGE_BYTES / 2);
    assertThatThrownBy(() -> EntryLog.open(disk, folder, 1 << 20))
        .hasMessageContaining("the header of " + file + " is damaged");
  }

  @Test
  void filesAreUsedAgain() throws IOException {
    FaultyDisk disk = new FaultyDisk(1);
    long fileBytes = 100 * 1024;
    try (EntryLog log = EntryLog.open(disk, folder, fileBytes)) {
      for (int i = 0; i < 1000; i++) {
        log.append(List.of(new EntryData(new byte[10_000], false)));
        log.dropBefore(Math.max(1, log.last() - 20));
      }
    }
    assertThat(files()).hasSizeLessThan(10);
  }

  @Test
  void aSmallEntryAmongLargeOnesPreallocatesNothing() throws IOException {
    try (EntryLog log = EntryLog.open(Disk.real(), folder, 64 << 20)) {
      for (int i = 0; i < 8; i++) {
        log.append(List.of(new EntryData(new byte[500_000], false)));
      }
      log.append(List.of(new EntryData(new byte[10_000], false)));

      assertThat(Files.size(folder.resolve("1.entries"))).isLessThan(4_100_000);
    }
  }

  @Test
  void theFilesThatACheckpointFreesAreUsedAgainAndGetNoZeros() throws IOException {
    List<List<Path>> afterCheckpoints = new ArrayList<>();
    List<EntryData> large = List.of(new EntryData(new byte[200_000], false));
    try (EntryLog log = EntryLog.open(new FaultyDisk(1), folder, 512 * 1024)) {
      for (int checkpoint = 0; checkpoint < 4; checkpoint++) {
        for (int i = 0; i < 12; i++) {
          log.append(large);
        }
        log.dropBefore(log.last());
        afterCheckpoints.add(files());
      }
    }
    assertThat(files()).hasSize(7).hasSameElementsAs(afterCheckpoints.get(1));
    for (Path file : files()) {
      long end = FileHeader.PAGE_BYTES + 2 * EntryRecordHeader.recordBytes(200_000);
      assertThat(file).hasSize(Math.ceilDiv(end, BLOCK_BYTES) * BLOCK_BYTES);
    }
  }

  /** The sizes cross the ends of blocks, of the write buffer and of files. */
  @Test
  void directAndCachedWritesContinueEachOther() throws IOException {
    Random random = new Random(Seeds.seed("EntryLogTest"));
    List<byte[]> written = new ArrayList<>();
    for (Disk disk :
        List.of(
            DirectIoDisk.forAllWrites(),
            Disk.real(),
            DirectIoDisk.forLargeWrites(),
            DirectIoDisk.forAllWrites())) {
      try (EntryLog log = EntryLog.open(disk, folder, 4 << 20)) {
        for (int size : new int[] {0, 4_016, 1, 1_310_640, 3_000_000, random.nextInt(9_000)}) {
          byte[] bytes = new byte[size];
          random.nextBytes(bytes);
          log.append(List.of(new EntryData(bytes, false), new EntryData(new byte[] {7}, false)));
          written.addAll(List.of(bytes, new byte[] {7}));
          assertThat(log.read(log.last() - 1)).isEqualTo(bytes);
        }
      }
    }
    try (EntryLog log = EntryLog.open(Disk.real(), folder, 4 << 20)) {
      assertThat(log.last()).isEqualTo(written.size());
      for (int i = 0; i < written.size(); i++) {
        assertThat(log.read(i + 1)).isEqualTo(written.get(i));
      }
    }
  }

  @Test
  void directIoSyncsFilesAndFolders() throws IOException {
    try (SyncRecorder syncs = new SyncRecorder(folder);
        EntryLog log =
            EntryLog.open(DirectIoDisk.forAllWrites(), folder.resolve("log"), FILE_BYTES)) {
      log.append(entries(1));

      assertThat(syncs.take()).containsExactly("", "log/1.entries", "log", "log/1.entries");
    }
  }

  @Test
  void aFileWhoseNameWasNotSyncedBeforeARestartSurvivesAPowerCut() throws IOException {
    FaultyDisk disk = new FaultyDisk(1);
    try (EntryLog log = EntryLog.open(disk, folder, FILE_BYTES)) {
      disk.fail(Call.FORCE, 2, Repeat.ONCE);
      assertThatThrownBy(() -> log.restart(10)).hasMessageContaining("fault injection");
    }
    try (EntryLog log = EntryLog.open(disk, folder, FILE_BYTES)) {
      log.append(entries(1));
    }

    assertThat(lastAfterPowerCut(disk)).isEqualTo(10);
  }

  @Test
  void deletedFilesAreNotMissedAfterAPowerCut() throws IOException {
    FaultyDisk disk = new FaultyDisk(1);
    try (EntryLog log = EntryLog.open(disk, folder, FILE_BYTES)) {
      log.append(entries(200));
      log.dropBefore(200);
    }

    assertThat(lastAfterPowerCut(disk)).isEqualTo(200);
  }

  @Test
  void anEntryBehindATornOneDoesNotFollowItsReplacement() throws IOException {
    FaultyDisk disk = new FaultyDisk(1);
    // Each record fills a block, so the replacement's padding does not erase the next record.
    EntryData block = new EntryData(new byte[BLOCK_BYTES - EntryRecordHeader.BYTES], false);
    try (EntryLog log = EntryLog.open(disk, folder, FILE_BYTES)) {
      log.append(List.of(block, block));
    }
    flip(files().getFirst(), FileHeader.PAGE_BYTES + 500);
    try (EntryLog log = EntryLog.open(disk, folder, FILE_BYTES)) {
      log.append(List.of(block));
    }

    assertThat(lastAfterPowerCut(disk)).isEqualTo(1);
  }

  private static List<EntryData> entries(int count) {
    return Collections.nCopies(count, new EntryData(new byte[1000], false));
  }

  private long lastAfterPowerCut(FaultyDisk disk) throws IOException {
    disk.cutPower();
    disk.restorePowerWithoutUnsyncedData();
    try (EntryLog log = EntryLog.open(disk, folder, FILE_BYTES)) {
      return log.last();
    }
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      return all.toList();
    }
  }

  private static void flip(Path path, long at) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(at);
      int before = file.read();
      file.seek(at);
      file.write(before ^ 1);
    }
  }
}
