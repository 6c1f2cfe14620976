package io.escrowmq.broker.layouts;

import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.PeerPoller;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the shards of a resized topic recognize a new idempotency key without the topic's former
 * shards. After its switch, a former shard publishes a {@link KeyFilter} of all keys that it
 * remembers, and each current shard stores a copy. A shard has one filter for all topics: a later
 * filter also has the keys of earlier resizes, unless they have expired. Thread-safe.
 */
public final class KeyHandover {

  private static final Logger LOG = LoggerFactory.getLogger(KeyHandover.class);
  private static final ExponentialBackoff POLL_BACKOFF = ExponentialBackoff.ofMillis(10, 1_000);

  /** Earlier releases take a row with this prefix for a locking group that cannot exist. */
  private static final String ROW_PREFIX = "@keys/";

  private static final int MAX_FILTER_BYTES = 4 << 20;

  /** Bounds the memory of a server that runs all shards, each with a copy of every filter. */
  private static final long MAX_CLUSTER_BYTES = 64L << 20;

  private static final int SCAN_PAGE_SIZE = 1_000;

  /** The ids of keys have the sign bit, so they follow this id. */
  private static final HoldId BEFORE_KEYS = new HoldId(Long.MAX_VALUE, -1);

  private final Storage storage;
  private final PeerShards peers;
  private final TopicLayouts layouts;
  private final PeerPoller poller;

  /** This shard's own filter, and its copies, by shard. */
  private final Map<Integer, KeyFilter> filters = new ConcurrentHashMap<>();

  /** The topics that have not been resized since the current poll began. */
  private final Set<String> unchanged = ConcurrentHashMap.newKeySet();

  KeyHandover(Storage storage, BrokerRuntime runtime, TopicLayouts layouts) {
    this.storage = storage;
    this.peers = runtime.peers();
    this.layouts = layouts;
    this.poller =
        new PeerPoller(
            "handing over idempotency keys",
            runtime,
            POLL_BACKOFF,
            this::poll,
            () -> !topics(row -> mustPublish(row) || mustCopy(row)).isEmpty());
  }

  /** Loads a row of the layouts' table, and returns false if the row is not that of a filter. */
  boolean load(TableRow row) {
    String key = row.key().asUtf8();
    if (key.startsWith(ROW_PREFIX)) {
      filters.computeIfAbsent(
          Integer.valueOf(key.substring(ROW_PREFIX.length(), key.lastIndexOf('/'))),
          shard -> read(storage.tables(), shard));
    }
    return key.startsWith(ROW_PREFIX);
  }

  /**
   * Gives an {@linkplain TopicLayout#unchecked unchecked} send its layout's version if no former
   * shard has its key. Returns any other request unchanged, so the fence refuses an unchecked one.
   * Does not block.
   */
  public SendRequest check(SendRequest request, HoldId key) {
    int version = request.layoutVersion() - TopicLayout.UNCHECKED_OFFSET;
    return version > 0 && isNewElsewhere(request.topic(), version, key)
        ? request.toBuilder().layoutVersion(version).build()
        : request;
  }

  private boolean isNewElsewhere(String topic, int layoutVersion, HoldId key) {
    LayoutRow row = layouts.state(topic).row();
    return row.version() == layoutVersion
        && row.keysCopied()
        && otherFormerShards(row)
            .allMatch(shard -> {
              KeyFilter filter = filters.get(shard);
              return filter != null && !filter.mayContain(key);
            });
  }

  /** Must be called under the lock of the layouts, after the topic has got a new layout. */
  void invalidate(String topic) {
    unchanged.remove(topic);
  }

  void wake() {
    if (!filters.isEmpty() || !topics(row -> mustPublish(row) || mustCopy(row)).isEmpty()) {
      poller.wake();
    }
  }

  private boolean poll() {
    unchanged.addAll(layouts.resizedTopics());
    try {
      publish();
      copy();
      deleteUnusedFilters();
    } catch (BrokerException | StorageException e) {
      // Sends ask the former shards until a later poll succeeds.
      LOG.debug("the handover of idempotency keys cannot proceed: {}", e.getMessage());
    }
    return false;
  }

  private void publish() {
    List<String> topics = topics(this::mustPublish);
    if (!topics.isEmpty()) {
      long share = MAX_CLUSTER_BYTES / ((long) peers.count() * peers.count());
      store(peers.self(), KeyFilter.build(this::keys, (int) Math.min(MAX_FILTER_BYTES, share)));
      topics.forEach(it -> mark(it, LayoutRow::withKeysPublished));
    }
  }

  /** Holds are read before decisions, so that no hold that is decided meanwhile is missed. */
  private Stream<HoldId> keys() {
    return Stream.<Supplier<Stream<HoldId>>>of(this::heldKeys, this::decidedKeys)
        .flatMap(Supplier::get);
  }

  private Stream<HoldId> heldKeys() {
    return ids(
        after -> storage.escrow().scan(HoldKind.DELAY, after, SCAN_PAGE_SIZE), HoldEntry::id);
  }

  private Stream<HoldId> decidedKeys() {
    StoreWrites.awaitVisibility(storage);
    return ids(after -> storage.escrow().decided(after, SCAN_PAGE_SIZE), DecidedHold::id);
  }

  private static <T> Stream<HoldId> ids(
      Function<Optional<HoldId>, List<T>> reader, Function<T, HoldId> idOf) {
    Function<HoldId, List<HoldId>> page =
        after -> reader.apply(Optional.of(after)).stream().map(idOf).toList();
    return Stream.iterate(
            page.apply(BEFORE_KEYS), it -> !it.isEmpty(), it -> page.apply(it.getLast()))
        .flatMap(List::stream);
  }

  /** Marks are read before filters, so each copy is at least as new as the marks. */
  private void copy() {
    List<String> topics = topics(this::mustCopy).stream().filter(this::isPublished).toList();
    topics.stream()
        .flatMap(it -> otherFormerShards(layouts.state(it).row()))
        .distinct()
        .forEach(shard -> store(shard, read(peers.tables(shard), shard)));
    topics.forEach(it -> mark(it, LayoutRow::withKeysCopied));
  }

  private boolean isPublished(String topic) {
    LayoutRow own = layouts.state(topic).row();
    return otherFormerShards(own)
        .map(shard -> LayoutRow.read(peers.tables(shard), topic))
        .allMatch(it -> it.keysPublished() && it.layout().equals(own.layout()));
  }

  private void mark(String topic, UnaryOperator<LayoutRow> change) {
    layouts.changeRow(topic, row -> unchanged.contains(topic) ? change.apply(row) : row);
  }

  private void deleteUnusedFilters() {
    for (int shard : List.copyOf(filters.keySet())) {
      if (topics(row -> formerShards(row).anyMatch(it -> it == shard)).isEmpty()) {
        write(page -> new Mutation.Delete(LayoutRow.TABLE, rowKey(shard, page)));
        filters.remove(shard);
      }
    }
  }

  private boolean mustPublish(LayoutRow row) {
    return !row.keysPublished()
        && formerShards(row).anyMatch(it -> it == peers.self())
        && row.layout().shards().stream().anyMatch(it -> it != peers.self());
  }

  private boolean mustCopy(LayoutRow row) {
    return !row.keysCopied()
        && row.layout().queuesOf(peers.self()) > 0
        && otherFormerShards(row).findAny().isPresent();
  }

  private static Stream<Integer> formerShards(LayoutRow row) {
    return row.layout().earlier().stream().flatMap(it -> it.shards().stream()).distinct();
  }

  private Stream<Integer> otherFormerShards(LayoutRow row) {
    return formerShards(row).filter(it -> it != peers.self());
  }

  private List<String> topics(Predicate<LayoutRow> filter) {
    return layouts.resizedTopics().stream()
        .filter(it -> filter.test(layouts.state(it).row()))
        .toList();
  }

  private static KeyFilter read(Tables tables, int shard) {
    return KeyFilter.of(
        IntStream.range(0, KeyFilter.PAGES)
            .mapToObj(page -> tables.get(LayoutRow.TABLE, rowKey(shard, page)))
            .map(row -> row.map(TableRow::value).orElse(Bytes.EMPTY))
            .toList());
  }

  private void store(int shard, KeyFilter filter) {
    write(page -> new Mutation.Put(LayoutRow.TABLE, rowKey(shard, page), filter.page(page)));
    filters.put(shard, filter);
  }

  private void write(IntFunction<Mutation> ofPage) {
    StoreWrites.inChunks(storage, IntStream.range(0, KeyFilter.PAGES).mapToObj(ofPage).toList());
  }

  private static Bytes rowKey(int shard, int page) {
    return Bytes.utf8(ROW_PREFIX + shard + "/" + page);
  }

  void close() {
    poller.close();
  }
}
