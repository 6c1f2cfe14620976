package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import io.escrowmq.storage.commitlog.views.KeyIndex.SearchPosition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares searches in packed, plain and buffered keys with a plain list. */
class PackedKeysTest {

  private static final long SEED = Long.getLong("escrowmq.seed", 1);
  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final long MIDNIGHT_MS = 20_000 * KeyIndex.DAY_MS;
  private static final int MANY = RowBufferDrainer.MIN_PACKED_KEYS;
  private static final long COMMON = 0xABCD_0000_0000_0001L;

  /** Shares the packed rows of {@link #COMMON}. */
  private static final long RARE = 0xABC0_0000_0000_0002L;

  @TempDir Path directory;

  private final Random random = new Random(SEED);
  private final List<Indexed> indexed = new ArrayList<>();
  private final Map<Long, SearchPosition> byPosition = new HashMap<>();
  private LogViews views;
  private long nowMs = MIDNIGHT_MS - 15_000;
  private long position = 0x1000;

  private record Indexed(SearchPosition at, List<Long> hashes) {}

  @BeforeEach
  void open() {
    views = LogViews.open(directory, at -> 0);
  }

  @AfterEach
  void close() {
    views.close();
  }

  @Test
  void pagesKeepTheirOrderAcrossFormatsDaysAndRestarts() {
    addMessages(MANY);
    checkpoint();
    addMessages(100);
    checkpoint();
    reopen();
    addMessages(MANY / 2);
    // Restored messages are older than keys that were packed before the restart.
    for (int i = 0; i < 300; i++) {
      add(nowMs - random.nextInt(20_000), COMMON, RARE);
    }
    addMessages(MANY / 2);
    views.isReadyForCheckpoint();
    addMessages(KeyRowFormat.SLOTS);
    compareSearches();
    Awaitility.await().until(views::isReadyForCheckpoint);
    compareSearches();
    checkpoint();
    reopen();
    assertThat(nowMs).isGreaterThan(MIDNIGHT_MS);
    compareSearches();
  }

  @Test
  void manyKeysTakeFewRows() {
    LongStream.range(0, 2 * MANY).forEach(i -> add(nowMs, random.nextLong()));
    checkpoint();
    assertThat(rows()).hasSizeLessThanOrEqualTo(KeyRowFormat.SLOTS + IndexKeys.PARTITIONS);
  }

  @Test
  void aCopyOfOlderMessagesIsIndexedInPlainRows() {
    LongStream.range(0, MANY).forEach(i -> add(nowMs - i, i % 100 == 0 ? COMMON : i));
    checkpoint();
    compare(COMMON, 0, Long.MAX_VALUE, 7);
  }

  @Test
  void aMessageWithThousandsOfKeysInOneSlotIsFoundOnceByEach() {
    long[] hashes = LongStream.range(0, MANY).map(i -> COMMON + i / 2).toArray();
    add(nowMs, hashes);
    add(nowMs, COMMON);
    checkpoint();
    for (long hash : new long[] {COMMON, COMMON + 600, hashes[MANY - 1]}) {
      compare(hash, 0, Long.MAX_VALUE, 1);
    }
  }

  @Test
  void aDayExpiresInBothFormats() {
    for (long timeMs : new long[] {MIDNIGHT_MS - 1, MIDNIGHT_MS}) {
      add(timeMs, COMMON);
      checkpoint();
      LongStream.range(0, MANY).forEach(i -> add(timeMs, i == 0 ? COMMON : i));
      checkpoint();
    }
    views.expiry().dropRowsBefore(0, MIDNIGHT_MS + 1);
    indexed.removeIf(it -> it.at().timeMs() < MIDNIGHT_MS);
    compare(COMMON, 0, Long.MAX_VALUE, 10);
    assertThat(rows()).allMatch(row -> row.startsWith("00004e20") || row.startsWith("80004e20"));
  }

  @Test
  void rowsOfEarlierReleasesAreFoundBesidePackedRows() {
    // Day 19,999, the hash, and the inverted time and position, as earlier releases wrote them.
    byte[] row =
        HexFormat.of()
            .parseHex("00004e1f" + "abcd000000000001" + "fffffe6dab2cce1f" + "ffffffffffffffbf");
    ViewWriteBatch batch = views.store().newWriteBatch();
    batch.putKey(ViewFamily.KEYS, row);
    batch.write();
    remember(new SearchPosition(MIDNIGHT_MS - 20_000, 0x40), COMMON);
    addMessages(MANY);
    checkpoint();
    reopen();
    compare(COMMON, 0, Long.MAX_VALUE, 1000);
    compare(COMMON, MIDNIGHT_MS - 20_000, MIDNIGHT_MS - 20_000, 1);
  }

  @Test
  void aPackedRowHasTheDocumentedBytes() {
    add(MIDNIGHT_MS + 1, COMMON);
    add(MIDNIGHT_MS + 2, RARE);
    LongStream.range(0, MANY).forEach(i -> add(MIDNIGHT_MS + 2, i));
    checkpoint();
    assertThat(rows())
        .contains(
            "80004e20"
                + "0abc"
                + "fffffe6dab2c7ffe"
                + "ffffffffffffefff"
                + "="
                + ("00000001" + "00000001" + "0000000000001000")
                + ("00000002" + "00000002" + "0000000000001001"));
  }

  @Test
  void aSummaryRowHasTheDocumentedBytesAndExpiresWithItsLastMessage() {
    LongStream.of(0x17, 0x17, 0x27, 0x37).forEach(hash -> add(MIDNIGHT_MS + 1, hash));
    add(MIDNIGHT_MS + 2, new long[MANY]);
    checkpoint();
    String key = "80004e20" + "10ff" + "fffffe6dab2c7ffd" + "ffffffffffffeffb";
    String value = "00000017" + "00000027" + "00000037" + "00000017";
    assertThat(rows()).contains(key + "=" + value);
    HexFormat hex = HexFormat.of();
    assertThat(KeyRowFormat.lastPosition(hex.parseHex(key), hex.parseHex(value))).isEqualTo(0x1004);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keysThatAnEarlierReleasePackedStayPresent(boolean afterRollback) {
    if (afterRollback) {
      addPacked(MIDNIGHT_MS - KeyIndex.DAY_MS - 1, 0);
    }
    long summarized = MetadataRows.number(views.store(), MetadataRows.KEY_SUMMARY_POSITION);
    addPacked(MIDNIGHT_MS - 2, 1);
    // An earlier release writes neither the summary nor its position.
    deleteRows("80004e1f1000", "80004e20");
    ViewWriteBatch batch = views.store().newWriteBatch();
    MetadataRows.put(batch, MetadataRows.KEY_SUMMARY_POSITION, summarized);
    batch.write();
    checkpoint();
    reopen();
    assertThat(present(Set.of(1L, 2L))).containsExactly(1L);

    addPacked(MIDNIGHT_MS - 1, 2);
    addPacked(MIDNIGHT_MS, 3);
    reopen();
    // On the next day, the summary alone answers.
    deleteRows("80004e20", "80004e201000");
    assertThat(present(Set.of(1L, 2L, 3L, 4L))).containsExactlyInAnyOrder(1L, 2L, 3L);
  }

  private void addPacked(long timeMs, long hash) {
    add(timeMs, LongStream.generate(() -> hash).limit(MANY).toArray());
    checkpoint();
  }

  private void deleteRows(String from, String end) {
    ViewWriteBatch batch = views.store().newWriteBatch();
    batch.deleteRange(ViewFamily.KEYS, HexFormat.of().parseHex(from), HexFormat.of().parseHex(end));
    batch.write();
  }

  private static byte partitionOf(long hash) {
    return (byte) (hash | 0xF8);
  }

  private Set<Long> present(Set<Long> hashes) {
    Set<Long> found = new HashSet<>();
    hashes.stream()
        .collect(Collectors.groupingBy(PackedKeysTest::partitionOf, Collectors.toSet()))
        .forEach((partition, some) -> found.addAll(views.keys().present(some, partition)));
    return found;
  }

  private void addMessages(int count) {
    for (int i = 0; i < count; i++) {
      nowMs += random.nextInt(4) / 3;
      long id = random.nextLong();
      switch (random.nextInt(100)) {
        case 0 -> add(nowMs, id, RARE);
        case 1, 2, 3, 4, 5 -> add(nowMs, id, COMMON);
        default -> add(nowMs, id);
      }
    }
  }

  private void add(long timeMs, long... hashes) {
    QueueState queue = views.queuesView().findOrCreate(QUEUE, 1);
    long at = position++;
    byte[] partitions = new byte[hashes.length];
    for (int i = 0; i < hashes.length; i++) {
      partitions[i] = at % 50 == 0 ? IndexKeys.UNKNOWN_PARTITION : partitionOf(hashes[i]);
    }
    views.stage(
        new ViewEffect.Visible(
            queue,
            queue.takeOffsets(1),
            at,
            new BodyRef(at, 0, 1),
            timeMs,
            IndexKeys.wrap(hashes, partitions, hashes.length)));
    views.publish();
    remember(new SearchPosition(timeMs, at), hashes);
  }

  private void remember(SearchPosition at, long... hashes) {
    indexed.add(new Indexed(at, Arrays.stream(hashes).boxed().toList()));
    byPosition.put(at.position(), at);
  }

  private void compareSearches() {
    Set<Long> stored = new HashSet<>();
    random.ints(200, 0, indexed.size()).forEach(i -> stored.addAll(indexed.get(i).hashes()));
    Set<Long> asked = new HashSet<>(stored);
    stored.forEach(hash -> asked.addAll(List.of(hash ^ (1 << 30), random.nextLong())));
    assertThat(present(asked)).as("seed %d", SEED).isEqualTo(stored);
    compare(COMMON, 0, Long.MAX_VALUE, 333);
    compare(RARE, 0, Long.MAX_VALUE, 50);
    for (int i = 0; i < 4; i++) {
      long fromMs = nowMs - random.nextInt(20_000);
      compare(COMMON, fromMs, fromMs + random.nextInt(4_000), 10 + random.nextInt(100));
      compare(
          indexed.get(random.nextInt(indexed.size())).hashes().getFirst(), 0, Long.MAX_VALUE, 500);
    }
  }

  private void compare(long hash, long fromMs, long toMs, int pageSize) {
    List<SearchPosition> expected =
        indexed.stream()
            .filter(it -> it.hashes().contains(hash))
            .map(Indexed::at)
            .filter(at -> at.timeMs() >= fromMs && at.timeMs() <= toMs)
            .sorted()
            .toList();
    List<SearchPosition> found = new ArrayList<>();
    int before = -1;
    while (found.size() != before && found.size() <= expected.size()) {
      before = found.size();
      int end = before + pageSize;
      views
          .keys()
          .find(
              hash,
              fromMs,
              toMs,
              found.isEmpty() ? Optional.empty() : Optional.of(found.getLast()),
              at -> found.add(Objects.requireNonNull(byPosition.get(at))) && found.size() < end);
    }
    assertThat(found).as("seed %d", SEED).isEqualTo(expected);
  }

  private List<String> rows() {
    List<String> rows = new ArrayList<>();
    HexFormat hex = HexFormat.of();
    views
        .store()
        .scan(
            ViewFamily.KEYS,
            new byte[0],
            (key, value) -> rows.add(hex.formatHex(key) + "=" + hex.formatHex(value)));
    return rows;
  }

  private void checkpoint() {
    views.checkpoint(new LogViews.Checkpoint(1, position, nowMs, LogViews.AppliedEntry.NONE), true);
  }

  private void reopen() {
    views.close();
    open();
  }
}
