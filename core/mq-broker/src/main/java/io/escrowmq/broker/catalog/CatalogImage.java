package io.escrowmq.broker.catalog;

import io.escrowmq.broker.topics.GroupCodec;
import io.escrowmq.broker.topics.TopicCodec;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** One version of the catalog, in memory. Immutable. */
public final class CatalogImage {
  /** The image of a cluster whose catalog is not active yet. */
  public static final CatalogImage NONE =
      new CatalogImage(CatalogHead.NONE, new TreeMap<>(), 0, new TreeMap<>());

  private static final int MAX_RECENT = 256;

  private final CatalogHead head;

  /** Shared by successive images, so that a version does not copy the whole catalog. */
  private final SortedMap<CatalogKey, CatalogEntry> base;

  private final long baseVersion;
  private final SortedMap<CatalogKey, CatalogEntry> recent;
  private final Map<String, PlacedTopic> decodedTopics = new ConcurrentHashMap<>();

  private CatalogImage(
      CatalogHead head,
      SortedMap<CatalogKey, CatalogEntry> base,
      long baseVersion,
      SortedMap<CatalogKey, CatalogEntry> recent) {
    this.head = head;
    this.base = base;
    this.baseVersion = baseVersion;
    this.recent = recent;
  }

  /** Whether this is a stored version, and not {@link #NONE}. */
  public boolean isActive() {
    return head.id() != 0;
  }

  /** Returns the version. Versions increase, but are not consecutive. */
  public long version() {
    return head.version();
  }

  /** Returns the number of shards when this version was written. */
  public int shardCount() {
    return head.shards();
  }

  /** Returns the names of the topics that some shard stores, in order. */
  public List<String> topicNames() {
    return entries(CatalogKind.TOPIC)
        .filter(it -> !it.overrides().isEmpty())
        .map(it -> it.key().name())
        .toList();
  }

  /** Returns a topic's placement. The saga topic has one even before its first message. */
  public Optional<PlacedTopic> topic(String name) {
    return Optional.ofNullable(
        decodedTopics.computeIfAbsent(
            name,
            _ -> {
              CatalogEntry entry = entry(CatalogKind.TOPIC.key(name));
              return entry.layout().map(layout -> placed(entry, layout)).orElse(null);
            }));
  }

  private PlacedTopic placed(CatalogEntry entry, TopicLayout layout) {
    String name = entry.key().name();
    SortedMap<Integer, TopicConfig> configs = new TreeMap<>();
    if (isSagaTopic(entry)) {
      layout.shards().forEach(shard -> configs.put(shard, TopicConfig.of(name, 1)));
    } else {
      entry
          .presentRows(head.shards())
          .forEach((shard, row) ->
              routeOn(shard, TopicCodec.decode(name, row)).ifPresent(it -> configs.put(shard, it)));
    }
    return new PlacedTopic(layout, Collections.unmodifiableSortedMap(configs));
  }

  /** Restricts the route that a shard offers for a topic to the topic's placement. */
  public Optional<TopicConfig> routeOn(int shard, TopicConfig offered) {
    CatalogEntry entry = entry(CatalogKind.TOPIC.key(offered.name()));
    if (isSagaTopic(entry) && entry.layout().filter(it -> it.queuesOf(shard) == 0).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(entry.unplaced().contains(shard) ? offered.closedToSenders() : offered);
  }

  private static boolean isSagaTopic(CatalogEntry entry) {
    return TopicCatalogTable.isSagaTopic(entry.key().name(), entry.rows().findFirst());
  }

  /** Returns a group as stored, without the broker's defaults. */
  public Optional<GroupConfig> group(String name) {
    return entry(CatalogKind.GROUP.key(name))
        .rows()
        .findFirst()
        .map(row -> GroupCodec.decode(new TableRow(Bytes.utf8(name), row, 1)));
  }

  /** Whether the shards disagree about an object. */
  public boolean differs(CatalogKind<?> kind, String name) {
    return entry(kind.key(name)).differs();
  }

  /** Returns every stored row of a kind. An object's common row precedes its other rows. */
  public List<TableRow> rows(CatalogKind<?> kind) {
    return entries(kind)
        .flatMap(it ->
            it.rows().map(row -> new TableRow(Bytes.utf8(it.key().name()), row, it.version())))
        .toList();
  }

  /** Returns the row that an object has on a shard. */
  public Optional<Bytes> rowOn(int shard, CatalogKind<?> kind, String name) {
    return entry(kind.key(name)).rowOn(shard);
  }

  /**
   * Returns the topics that other shards had first, and that a shard has got since a version.
   *
   * @param earlier that version; if inactive, the result may include topics that the shard had
   */
  List<String> topicsAddedTo(int shard, long version, CatalogImage earlier) {
    return changedAfter(version).stream()
        .filter(it -> it.rowOn(shard).isPresent() && earlier.entry(it.key()).rowOn(shard).isEmpty())
        .filter(it ->
            it.unplaced().contains(shard)
                || earlier.entry(it.key()).layout().isPresent()
                || it.layout().filter(layout -> !layout.earlier().isEmpty()).isPresent())
        .map(it -> it.key().name())
        .filter(it -> !MessageOrigin.isRetryOrDeadLetter(it))
        .toList();
  }

  /** Whether this version checks, resizes or deletes a topic of an earlier version. */
  public boolean affectsQueuesOf(CatalogImage earlier) {
    return !earlier.isActive()
        || !head.checks().isEmpty()
        || newerThan(earlier).stream()
            .anyMatch(it ->
                earlier.entry(it.key()).layout().isPresent()
                    && !it.layout().equals(earlier.entry(it.key()).layout()));
  }

  /** Whether a user or a permission has changed in a later version than the given one. */
  public boolean hasLoginChangesAfter(long version) {
    List<String> tables = List.of(CatalogKind.USER.table(), CatalogKind.ACL.table());
    return version < version()
        && changedAfter(version).stream().anyMatch(it -> tables.contains(it.key().table()));
  }

  CatalogHead head() {
    return head;
  }

  CatalogEntry entry(CatalogKey key) {
    CatalogEntry found = recent.containsKey(key) ? recent.get(key) : base.get(key);
    return found == null ? CatalogEntry.absent(key) : found;
  }

  Collection<CatalogEntry> entries() {
    return merged(base, recent).values();
  }

  private static SortedMap<CatalogKey, CatalogEntry> merged(
      SortedMap<CatalogKey, CatalogEntry> older, SortedMap<CatalogKey, CatalogEntry> newer) {
    SortedMap<CatalogKey, CatalogEntry> all = new TreeMap<>(older);
    all.putAll(newer);
    return all;
  }

  List<CatalogEntry> changedAfter(long version) {
    return (version >= baseVersion ? recent.values() : entries())
        .stream().filter(it -> it.version() > version).toList();
  }

  Stream<CatalogEntry> entries(CatalogKind<?> kind) {
    CatalogKey from = kind.key("");
    CatalogKey to = new CatalogKey(kind.table() + "\0", "");
    return merged(base.subMap(from, to), recent.subMap(from, to)).values().stream();
  }

  /** Returns the entries that the other image lacks, or has in an older version. */
  List<CatalogEntry> newerThan(CatalogImage other) {
    boolean related = other.head.id() == head.id();
    boolean sameHistory =
        related && other.head.writer() == head.writer() && other.version() < version();
    return (sameHistory ? changedAfter(other.version()) : entries())
        .stream().filter(it -> !related || it.version() > other.entry(it.key()).version()).toList();
  }

  /** Adds the newer entries of a copy of this catalog. Ignores the copy of another catalog. */
  CatalogImage mergedWith(CatalogImage copy) {
    return isActive() && copy.head.id() == head.id()
        ? with(copy.version() > version() ? copy.head : head, copy.newerThan(this))
        : this;
  }

  /** Returns the image of another version. The entries of another catalog are dropped. */
  CatalogImage with(CatalogHead next, Collection<CatalogEntry> changed) {
    CatalogImage from = next.id() == head.id() ? this : NONE;
    SortedMap<CatalogKey, CatalogEntry> all = new TreeMap<>(from.recent);
    changed.forEach(it -> all.put(it.key(), it));
    return all.size() > MAX_RECENT
        ? new CatalogImage(next, merged(from.base, all), next.version(), new TreeMap<>())
        : new CatalogImage(next, from.base, from.baseVersion, all);
  }
}
