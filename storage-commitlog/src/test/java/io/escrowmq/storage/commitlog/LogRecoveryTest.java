package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.copy.CopyFigures;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.StoreComparison;
import io.escrowmq.spi.storage.copy.StoreCopy;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import io.escrowmq.storage.commitlog.log.FrameLayout;
import io.escrowmq.storage.commitlog.log.FrameSealer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies the recovery of stores whose files were damaged or changed after they were closed. */
class LogRecoveryTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final HoldId HELD = new HoldId(1, 1);
  private static final HoldId RELEASED = new HoldId(2, 2);

  @TempDir Path directory;

  private StorageFixture fixture = new StorageFixture(new CommitLogEngine(), Path.of("."));

  @BeforeEach
  void create() {
    fixture = new StorageFixture(new CommitLogEngine(), directory.resolve("store"));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void lostViewsAreRebuiltFromAWholeLog() throws IOException {
    fillALittle();
    fixture.close();
    delete(fixture.directory().resolve("views"));
    checkTheLittle(fixture.open());
  }

  @Test
  void aDamagedMessageOfASeriesHidesNoOther() throws IOException {
    fixture.open();
    IntFunction<String> id = number -> "0".repeat(31) + number;
    WriteBatch.Builder batch = WriteBatch.builder();
    for (int i = 0; i < 5; i++) {
      batch.add(
          new Mutation.Append(QUEUE, SampleMessages.indexed(QUEUE, "m" + i, "", id.apply(i))));
    }
    long third =
        fixture
            .storage()
            .write(batch.build())
            .toCompletableFuture()
            .join()
            .outcomes()
            .get(2)
            .position();
    Path segment = fixture.directory().resolve("log/00000000000000000000.seg");
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {1}), third + 32);
    }

    IntPredicate found =
        number ->
            !fixture
                .storage()
                .index()
                .find(
                    new MessageIndex.Query(
                        "orders",
                        MessageIndex.Field.UNIQUE_ID,
                        id.apply(number),
                        0,
                        Long.MAX_VALUE,
                        1,
                        Optional.empty()))
                .messages()
                .isEmpty();
    assertThat(IntStream.range(0, 5).filter(found)).containsExactly(0, 1, 3, 4);
  }

  /** The power cut comes right after a checkpoint, and keeps only a later frame of a group. */
  @ParameterizedTest
  @ValueSource(ints = {1024, 7 << 20})
  void aFrameBehindALostOneNeverComesBack(int lostBytes) throws IOException {
    int segmentBytes = 8 << 20;
    fixture.settings(settings -> {
      Map<String, String> options = new HashMap<>(settings.options());
      options.put("segment-bytes", Integer.toString(segmentBytes));
      return settings.withOptions(options);
    });
    fixture.open();
    append("saved");
    long lost = figure("applied-position");
    fixture.close();
    Path segment = fixture.directory().resolve("log/00000000000000000000.seg");
    long storeId = ByteBuffer.wrap(Files.readAllBytes(segment)).getLong(16);
    int kept = (int) lost + lostBytes;
    ByteBuffer frame = ByteBuffer.allocate(FrameLayout.ALIGNMENT);
    new FrameSealer(frame.duplicate(), storeId).pad(0, segmentBytes - kept, kept, 5);
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      file.write(frame, kept);
    }

    assertThat(fixture.open().log().bounds(QUEUE).max()).isOne();
    assertThat(ByteBuffer.wrap(Files.readAllBytes(segment)).getLong(kept)).isZero();
  }

  /**
   * Without an early checkpoint, a server that is killed repeatedly would have more log to replay
   * at each start.
   */
  @Test
  void whatWasReplayedIsSoonInACheckpoint() throws IOException {
    fillALittle();
    fixture.close();
    delete(fixture.directory().resolve("views"));
    fixture.open();
    long applied = figure("applied-position");
    assertThat(figure("checkpoint-position")).isLessThan(applied);

    fixture.time().advanceMs(10_000);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> figure("checkpoint-position") == applied);
  }

  private long figure(String name) {
    return fixture.storage().maintenance().statistics().getOrDefault(name, -1L);
  }

  @Test
  void whatWasRestoredIsReplayed() throws IOException {
    fillALittle();
    write(fixture, new Mutation.Trim(QUEUE, 200));
    StorageFixture copy = new StorageFixture(new CommitLogEngine(), directory.resolve("copy"));
    try (copy) {
      var _ = new StoreCopy(fixture.storage(), copy.open(), CopyListener.NONE).run("a store");
      copy.close();
      delete(copy.directory().resolve("views"));
      CopyFigures same =
          new StoreComparison(fixture.storage(), copy.open(), CopyListener.NONE).run();
      assertThat(same.messages()).isEqualTo(101);
      assertThat(same.holds() + same.decisions() + same.rows()).isEqualTo(3);
      checkTheLittle(copy.storage());
    }
  }

  @Test
  void namesAreTheSameInEveryLanguage() throws IOException {
    Locale usual = Locale.getDefault();
    try {
      Locale.setDefault(Locale.forLanguageTag("ar-EG-u-nu-arab"));
      fillALittle();
      fixture.close();
    } finally {
      Locale.setDefault(usual);
    }
    List<Path> logs = new CommitLogEngine().logFiles(fixture.directory());
    assertThat(logs).allMatch(file -> file.toString().matches(".*/[0-9]{20}[.]seg"));
    for (Path log : logs) {
      Files.move(log, log.resolveSibling(inArabic(log.getFileName().toString())));
    }
    checkTheLittle(fixture.open());
    assertThat(new CommitLogEngine().logFiles(fixture.directory())).containsAll(logs);
  }

  private static String inArabic(String name) {
    return name.chars()
        .map(letter -> letter >= '0' && letter <= '9' ? letter - '0' + '\u0660' : letter)
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }

  @Test
  void lostViewsOfAnExpiredLogAreAnError() throws IOException {
    fillALittle();
    fixture.close();
    List<Path> logs = new CommitLogEngine().logFiles(fixture.directory());
    assertThat(logs).hasSizeGreaterThan(1);
    Files.delete(logs.getFirst());
    delete(fixture.directory().resolve("views"));
    assertThatThrownBy(fixture::open)
        .isInstanceOf(StorageException.Corrupt.class)
        .hasMessageContaining("views are missing");
  }

  @Test
  void aMissingSegmentIsAnError() throws IOException {
    fillALittle();
    fixture.close();
    List<Path> logs = new CommitLogEngine().logFiles(fixture.directory());
    Files.delete(logs.get(1));
    assertThatThrownBy(fixture::open)
        .isInstanceOf(StorageException.Corrupt.class)
        .hasMessageContaining("missing");
  }

  @Test
  void aMissingLastSegmentIsAnError() throws IOException {
    fillALittle();
    fixture.close();
    List<Path> logs = new CommitLogEngine().logFiles(fixture.directory());
    for (Path log : logs.subList(1, logs.size())) {
      Files.delete(log);
    }
    assertThatThrownBy(fixture::open).isInstanceOf(StorageException.Corrupt.class);
  }

  @Test
  void aStoreIsOpenOnceOnly() {
    fixture.open();
    try (StorageFixture second = new StorageFixture(new CommitLogEngine(), fixture.directory())) {
      assertThatThrownBy(second::open)
          .isInstanceOf(StorageException.Unavailable.class)
          .hasMessageContaining(fixture.directory().toString())
          .hasMessageContaining(Long.toString(ProcessHandle.current().pid()));
    }
    append("still works");
  }

  @Test
  void theViewsOfAnotherStoreAreAnError() throws IOException {
    fillALittle();
    fixture.close();
    Path views = fixture.directory().resolve("views");
    delete(views);
    try (StorageFixture other =
        new StorageFixture(new CommitLogEngine(), directory.resolve("other"))) {
      other.open();
      append(other, "elsewhere");
    }
    Files.move(directory.resolve("other").resolve("views"), views);
    assertThatThrownBy(fixture::open)
        .isInstanceOf(StorageException.Corrupt.class)
        .hasMessageContaining("different stores");
  }

  /** RocksDB leaves the views in this state if it recovers from a full disk automatically. */
  @Test
  void viewsAheadOfTheirLogPositionAreRebuiltFromAWholeLog() throws Exception {
    fixture.open();
    hold(HELD);
    hold(RELEASED);
    fixture.storage().maintenance().checkpoint();
    Path views = fixture.directory().resolve("views");
    for (int i = 0; i < 300; i++) {
      append("m" + i + "x".repeat(3000));
    }
    fixture.close();
    Path then = directory.resolve("then");
    copy(views, then);
    fixture.open();
    write(fixture, new Mutation.Release(RELEASED));
    write(fixture, new Mutation.Put("table", Bytes.utf8("k"), Bytes.utf8("v")));
    fixture.close();
    LateViews.putBack(views, then);
    checkTheLittle(fixture.open());
    fixture.reopen();
    checkTheLittle(fixture.storage());
    assertThat(directory.resolve("store")).isDirectoryNotContaining("glob:**views-*");
  }

  @Test
  void whatAnInterruptedRebuildLeftIsTidiedUp() throws IOException {
    fillALittle();
    fixture.close();
    Path views = fixture.directory().resolve("views");
    Path replaced = Files.createDirectory(fixture.directory().resolve("views-replaced"));
    Files.writeString(replaced.resolve("CURRENT"), "MANIFEST-that-was-deleted\n");
    checkTheLittle(fixture.open());
    fixture.close();
    Files.move(views, fixture.directory().resolve("views-aside"));
    Files.writeString(Files.createDirectory(views).resolve("CURRENT"), "not written to its end");
    checkTheLittle(fixture.open());
    assertThat(fixture.directory()).isDirectoryNotContaining("glob:**views-*");
  }

  private void fillALittle() {
    fixture.open();
    for (int i = 0; i < 300; i++) {
      append("m" + i + "x".repeat(3000));
    }
    hold(HELD);
    hold(RELEASED);
    write(fixture, new Mutation.Release(RELEASED));
    write(fixture, new Mutation.Put("table", Bytes.utf8("k"), Bytes.utf8("v")));
  }

  private static void checkTheLittle(Storage storage) {
    assertThat(storage.log().bounds(QUEUE).max()).isEqualTo(301);
    assertThat(storage.escrow().status(HELD)).isEqualTo(HoldStatus.HELD);
    assertThat(storage.escrow().status(RELEASED).queueOffset()).isEqualTo(300);
    assertThat(storage.tables().get("table", Bytes.utf8("k")).orElseThrow().value())
        .isEqualTo(Bytes.utf8("v"));
    storage.maintenance().verify();
  }

  private void hold(HoldId id) {
    write(
        fixture,
        new Mutation.Hold(
            id,
            QUEUE,
            SampleMessages.message(QUEUE, "held"),
            HoldKind.TRANSACTION,
            5,
            Bytes.EMPTY));
  }

  private void append(String text) {
    append(fixture, text);
  }

  private static void append(StorageFixture store, String text) {
    write(store, new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, text)));
  }

  private static Outcome write(StorageFixture store, Mutation mutation) {
    return store.storage().write(WriteBatch.of(mutation)).toCompletableFuture().join().outcome(0);
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectory(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  private static void delete(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
