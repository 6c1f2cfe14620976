package io.escrowmq.archive.catalog;

import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionGuard;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata of the archive, kept in tables of the local store: which objects exist, and which
 * offsets they contain. Topic rows are cached, and a change reaches the cache only after it is
 * written. Object rows are read on demand, so their number affects neither memory use nor startup
 * time. Thread-safe.
 */
public final class ArchiveCatalog {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveCatalog.class);

  private static final String GUARD_OWNER = "archive";
  private static final int PAGE_ROWS = 256;
  private static final int MAX_NAMED_TOPICS = 10;

  private final Storage engine;
  private final Map<String, TopicRow> topics = new ConcurrentHashMap<>();
  private final Map<QueueId, Long> trimmedBelow = new ConcurrentHashMap<>();
  private volatile ArchiveIdentityRow store;

  private ArchiveCatalog(Storage engine, ArchiveIdentityRow store) {
    this.engine = engine;
    this.store = store;
    forEachRow(TopicRow.TABLE, row -> topics.put(row.key().asUtf8(), TopicRow.decode(row)));
    forEachRow(TrimRow.TABLE, row -> onTrimmed(TrimRow.decode(row)));
  }

  /**
   * Loads or creates the catalog. Also sets the {@link RetentionGuard}, so that after a restart the
   * engine deletes nothing until the archive can report which messages are uploaded.
   *
   * @throws StorageException if a topic that is not selected has archived messages
   */
  public static ArchiveCatalog open(
      Storage engine, Predicate<String> selected, LongSupplier random) {
    ArchiveIdentityRow store =
        ArchiveIdentityRow.read(engine.tables())
            .orElseGet(() ->
                new ArchiveIdentityRow(
                    HexFormat.of().toHexDigits(random.getAsLong()),
                    (int) random.getAsLong(),
                    true));
    ArchiveCatalog catalog = new ArchiveCatalog(engine, store);
    catalog.releaseTopics(selected, "escrowmq.archive.topics excludes them");
    catalog.topics().stream()
        .filter(TopicRow::dropped)
        .forEach(row ->
            LOG.warn(
                "topic {} was dropped and is not archived, although escrowmq.archive.topics includes it."
                    + " To archive it again, start once with the topic excluded, after the store's retention has removed the messages from before the drop",
                row.topic()));
    if (!isGuarded(engine)) {
      write(engine, List.of(store.put(), RetentionGuard.require(GUARD_OWNER)));
    }
    return catalog;
  }

  /**
   * Checks that a store can run without an archive, and removes the {@link RetentionGuard} that an
   * earlier archive has set.
   *
   * @throws StorageException if the store has archived messages
   */
  public static void requireUnused(Storage engine) {
    if (isGuarded(engine)) {
      new ArchiveCatalog(engine, ArchiveIdentityRow.read(engine.tables()).orElseThrow())
          .releaseTopics(_ -> false, "escrowmq.archive.url is not set");
      write(engine, List.of(RetentionGuard.release(GUARD_OWNER)));
    }
  }

  private static boolean isGuarded(Storage engine) {
    return engine.tables().get(RetentionGuard.TABLE, Bytes.utf8(GUARD_OWNER)).isPresent();
  }

  private void releaseTopics(Predicate<String> selected, String cause) {
    List<TopicRow> excluded = topics().stream().filter(row -> !selected.test(row.topic())).toList();
    List<String> inUse =
        excluded.stream().filter(row -> messageCount(row) > 0).map(TopicRow::topic).toList();
    if (!inUse.isEmpty()) {
      throw StorageException.refused(
          "topics have messages in the archive, but %s: %s%s"
              .formatted(
                  cause,
                  inUse.stream().limit(MAX_NAMED_TOPICS).collect(Collectors.joining(", ")),
                  inUse.size() > MAX_NAMED_TOPICS ? " and others" : ""),
          "Start with the previous archive settings. To give the archived messages up, run"
              + " './mq archive drop TOPIC' before you change the settings.");
    }
    excluded.stream()
        .filter(row -> row.dropped() && !hasUploadedLocalMessages(row))
        .forEach(row -> update(row, row.emptied(false), List.of()));
  }

  /**
   * Whether the engine still has messages of the topic that were uploaded. A dropped topic must not
   * be archived again while such messages exist, because they would count as archived but have no
   * readable object.
   */
  private boolean hasUploadedLocalMessages(TopicRow row) {
    return row.marks().keySet().stream()
        .anyMatch(it ->
            engine.log().bounds(new QueueId(row.topic(), it)).min() < row.mark(it).endOffset());
  }

  public ArchiveIdentityRow store() {
    return store;
  }

  /** Makes this store the owner of the archive. Blocks. */
  public synchronized void takeOver(int generation) {
    ArchiveIdentityRow taken = new ArchiveIdentityRow(store.archiveId(), generation, true);
    write(engine, List.of(taken.put()));
    store = taken;
  }

  /** Returns the stored topic rows in name order. */
  public List<TopicRow> topics() {
    return List.copyOf(new TreeMap<>(topics).values());
  }

  /** Returns a topic's row, or an empty one. Never blocks. */
  public TopicRow topic(String topic) {
    TopicRow row = topics.get(topic);
    return row == null ? TopicRow.empty(topic) : row;
  }

  /** Returns the range of a queue's archived offsets that are still readable. Never blocks. */
  public QueueBounds range(QueueId queue) {
    TopicRow row = topic(queue.topic());
    long end = row.mark(queue.queue()).endOffset();
    long start = Math.max(row.startOffset(queue.queue()), trimmedBelow.getOrDefault(queue, 0L));
    return new QueueBounds(Math.min(start, end), end);
  }

  /** Returns the number of a topic's archived messages that no trim has removed. */
  public long messageCount(TopicRow row) {
    return row.marks().keySet().stream()
        .mapToLong(queue -> range(new QueueId(row.topic(), queue)).size())
        .sum();
  }

  /** Reads an object's row. Blocks. */
  public ObjectRow object(String topic, long number) {
    return engine
        .tables()
        .get(ObjectRow.TABLE, ObjectRow.key(topic, number))
        .map(row -> ObjectRow.decode(number, row.value()))
        .orElseThrow(() ->
            StorageException.retriable(
                "the archived object %s of topic %s has just been deleted".formatted(number, topic),
                "Try again."));
  }

  /** Whether an object has a row. Blocks. */
  public boolean contains(String topic, ObjectName name) {
    TopicRow row = topic(topic);
    return name.number() >= row.firstNumber()
        && name.number() < row.nextNumber()
        && object(topic, name.number()).name().equals(name);
  }

  /** Records the version id under which the bucket has an object. Blocks. */
  public synchronized void updateVersionId(String topic, long number, String versionId) {
    engine
        .tables()
        .get(ObjectRow.TABLE, ObjectRow.key(topic, number))
        .ifPresent(row ->
            write(
                engine,
                List.of(
                    new Mutation.Require(ObjectRow.TABLE, row.key(), row.version()),
                    ObjectRow.decode(number, row.value()).withVersionId(versionId).put(topic))));
  }

  /** Returns the address of an object in the bucket. */
  public StoredObject locate(String topic, ObjectRow row) {
    return new StoredObject(
        row.name().in(store.archiveId(), topic), row.versionId(), row.sizeBytes());
  }

  /**
   * Replaces a topic's row, atomically with other mutations. Blocks.
   *
   * @throws StorageException if the stored row is not the expected one, for example after a write
   *     with an unknown outcome; the next attempt sees the stored row
   */
  public synchronized void update(TopicRow expected, TopicRow changed, List<Mutation> more) {
    String topic = expected.topic();
    Optional<TableRow> stored = engine.tables().get(TopicRow.TABLE, Bytes.utf8(topic));
    stored.ifPresent(row -> topics.put(topic, TopicRow.decode(row)));
    if (!topic(topic).equals(expected)) {
      throw conflict();
    }
    List<Mutation> mutations = new ArrayList<>(more);
    mutations.add(
        new Mutation.Require(
            TopicRow.TABLE,
            Bytes.utf8(topic),
            stored.map(TableRow::version).orElse(Mutation.Require.ABSENT)));
    mutations.add(changed.put());
    write(engine, mutations);
    topics.put(topic, changed);
  }

  /** Stops archiving a topic, and makes its archived messages unreadable. Blocks. */
  public synchronized void drop(String topic) {
    update(topic(topic), topic(topic).emptied(true), List.of());
  }

  /** Ends the drop of a deleted topic, so that a new topic of that name is archived. Blocks. */
  public synchronized void onTopicDeleted(String topic) {
    TopicRow row = topic(topic);
    if (row.dropped() && !hasUploadedLocalMessages(row)) {
      update(row, row.emptied(false), List.of());
    }
  }

  /** Makes trims visible to readers, after their {@link TrimRow} has been written. Never blocks. */
  public void onTrimmed(TrimRow trims) {
    trims
        .offsets()
        .forEach((topic, queues) ->
            queues.forEach((queue, offset) ->
                trimmedBelow.merge(new QueueId(topic, queue), offset, Math::max)));
  }

  /**
   * Merges the trim rows into the topic rows. Must not run during an upload. Blocks.
   *
   * @param archived whether a topic's messages are currently uploaded
   */
  public synchronized void mergeTrims(Predicate<String> archived) {
    forEachRow(
        TrimRow.TABLE,
        row -> {
          TrimRow trims = TrimRow.decode(row);
          onTrimmed(trims);
          trims
              .offsets()
              .forEach((topic, offsets) -> mergeTrims(topic, offsets, archived.test(topic)));
          write(engine, List.of(new Mutation.Delete(TrimRow.TABLE, row.key())));
        });
  }

  private void mergeTrims(String topic, Map<Integer, Long> offsets, boolean archived) {
    Optional<TopicRow> stored =
        engine.tables().get(TopicRow.TABLE, Bytes.utf8(topic)).map(TopicRow::decode);
    Map<Integer, Long> starts = new HashMap<>(offsets);
    if (!archived) {
      // Compaction trims the messages that it has moved into blocks. Those that were never uploaded
      // can still be archived when compaction ends.
      TopicRow uploaded = stored.orElse(TopicRow.empty(topic));
      starts.replaceAll((queue, offset) -> Math.min(offset, uploaded.mark(queue).endOffset()));
    }
    // Topics without a row are skipped: their first upload starts after the trimmed offsets.
    stored.ifPresent(row -> update(row, row.startingAt(starts), List.of()));
    starts.forEach((queue, start) ->
        trimmedBelow.replace(new QueueId(topic, queue), offsets.get(queue), start));
  }

  private void forEachRow(String table, Consumer<TableRow> action) {
    List<TableRow> page = engine.tables().scan(table, Bytes.EMPTY, Optional.empty(), PAGE_ROWS);
    page.forEach(action);
    while (page.size() == PAGE_ROWS) {
      page = engine.tables().scan(table, Bytes.EMPTY, Optional.of(page.getLast().key()), PAGE_ROWS);
      page.forEach(action);
    }
  }

  /**
   * Writes with the strongest durability, because the engine deletes its own copies of the messages
   * that these rows record as archived.
   */
  static void write(Storage storage, List<Mutation> mutations) {
    Durability durability =
        storage.capabilities().contains(Capability.REPLICATION)
            ? Durability.REPLICATED
            : Durability.DURABLE;
    try {
      if (!storage
          .write(new WriteBatch(mutations, Optional.of(durability)))
          .toCompletableFuture()
          .join()
          .applied()) {
        throw conflict();
      }
    } catch (CompletionException e) {
      throw e.getCause() instanceof StorageException cause ? cause : e;
    }
  }

  private static StorageException conflict() {
    return StorageException.retriable("the archive's rows were changed concurrently", "Try again.");
  }
}
