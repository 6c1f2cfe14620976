package io.escrowmq.broker.incarnations;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ids of a shard, and its incarnations: one for each opening. A position is valid if the shard
 * knows its incarnation, and the position lies before the beginning of the next incarnation.
 *
 * <p>A beginning is a store time, so an opening costs the same for any number of queues. A message
 * with exactly that time can belong to either incarnation: a position after such a message is
 * neither valid nor a proof of a rewind. Thread-safe; the methods that take a queue block.
 */
public final class ShardHistory {
  public static final String TABLE = "shard-history";
  public static final int MAX_INCARNATIONS = 256;

  private static final Logger LOG = LoggerFactory.getLogger(ShardHistory.class);
  private static final Bytes KEY = Bytes.utf8("incarnations");

  /**
   * The shard's id, a space and the cluster's id. A shard that gets new ids thereby loses the copy.
   */
  private static final Bytes CLUSTER_ID_COPY = Bytes.utf8("cluster-id-copy");

  private static final long RETRY_MS = 1_000;

  /** The number of queues that are searched for the last write before a rewind. */
  private static final int MAX_SEARCHED_QUEUES = 200;

  private final Storage storage;
  private final BrokerRuntime runtime;
  private final String shardId;

  /** Oldest first; the last one is the current incarnation. */
  private final List<ShardIncarnation> incarnations;

  private final Map<ShardIncarnation, LostPeriod> lostPeriods = new ConcurrentHashMap<>();
  private volatile String clusterId = "";
  private volatile String current = "";
  private volatile boolean closed;

  private ShardHistory(
      Storage storage, BrokerRuntime runtime, List<ShardIncarnation> incarnations) {
    this.storage = storage;
    this.runtime = runtime;
    this.incarnations = List.copyOf(incarnations);
    this.shardId = StoreIds.shardId(storage.tables()).orElseThrow();
  }

  /** Begins a new incarnation. The store must have its secret, and no new message yet. Blocks. */
  public static ShardHistory open(
      Storage storage, BrokerRuntime runtime, RandomBytesSource random) {
    List<ShardIncarnation> all = new ArrayList<>();
    storage
        .tables()
        .get(TABLE, KEY)
        .ifPresent(it -> all.addAll(ShardIncarnation.decode(it.value())));
    // Any other shard may have been added after the backup of a restored database.
    boolean isNew =
        all.isEmpty()
            && runtime.peers().self() == 0
            && storage.log().queues(Optional.empty(), 1).isEmpty();
    long beganMs = isNew ? 0 : storeTimeMs(storage, runtime.time(), all);
    all.add(new ShardIncarnation(beganMs, ByteBuffer.wrap(random.bytes(Long.BYTES)).getLong()));
    ShardHistory history =
        new ShardHistory(
            storage, runtime, all.subList(Math.max(0, all.size() - MAX_INCARNATIONS), all.size()));
    history.store();
    return history;
  }

  /** Returns the store time of a closed shard's last opening; 0 if there was none. Blocks. */
  static long lastOpeningMs(Tables tables) {
    return tables
        .get(TABLE, KEY)
        .map(it -> ShardIncarnation.decode(it.value()).getLast().beganMs())
        .orElse(0L);
  }

  /** The store's time is ahead of this server's clock if the previous owner's clock was. */
  private static long storeTimeMs(Storage storage, TimeSource time, List<ShardIncarnation> stored) {
    try {
      return StoreWrites.atomic(storage, batchOf(stored)).storeTimeMs();
    } catch (BrokerException e) {
      LOG.warn("the shard's history is stored when the store accepts writes: {}", e.describe());
      return time.nowMs();
    }
  }

  private static WriteBatch batchOf(List<ShardIncarnation> all) {
    return WriteBatch.builder()
        .add(new Mutation.Put(TABLE, KEY, ShardIncarnation.encode(all)))
        .durability(Durability.DURABLE)
        .build();
  }

  /** A store that accepts no writes must still open, so that consumers can read it. */
  private void store() {
    if (closed) {
      return;
    }
    try {
      StoreWrites.atomic(storage, batchOf(incarnations));
      current = incarnations.getLast().text(shardId);
    } catch (BrokerException e) {
      LOG.debug("the shard's history cannot be stored yet", e);
      runtime.blockingAfter(RETRY_MS, this::store);
    }
  }

  public void close() {
    closed = true;
  }

  /**
   * Returns the cluster's id. May block, and fails retriably until shard 0 has been opened once.
   * While shard 0 is unreadable, returns the id that this shard has returned before.
   */
  public String clusterId() {
    if (clusterId.isEmpty()) {
      clusterId =
          BrokerExceptions.translate(() ->
              runtime.peers().self() == 0 ? clusterIdIn(storage.tables()) : sharedClusterId());
    }
    return clusterId;
  }

  private static String clusterIdIn(Tables firstShard) {
    return StoreIds.clusterId(firstShard)
        .orElseThrow(() ->
            StorageException.retriable(
                "the cluster has no id, because shard 0 has not started yet", "Try again."));
  }

  private String sharedClusterId() {
    String prefix = shardId + " ";
    Optional<String> copy =
        storage
            .tables()
            .get(TABLE, CLUSTER_ID_COPY)
            .map(row -> row.value().asUtf8())
            .filter(text -> text.startsWith(prefix))
            .map(text -> text.substring(prefix.length()));
    String id;
    try {
      id = clusterIdIn(runtime.peers().tables(0));
    } catch (StorageException e) {
      return copy.orElseThrow(() -> e);
    }
    if (!copy.equals(Optional.of(id))) {
      try {
        StoreWrites.atomic(
            storage, new Mutation.Put(TABLE, CLUSTER_ID_COPY, Bytes.utf8(prefix + id)));
      } catch (BrokerException e) {
        LOG.debug("the cluster's id is copied at the shard's next opening", e);
      }
    }
    return id;
  }

  public String shardId() {
    return shardId;
  }

  /** Returns the current incarnation as clients present it; empty until it is stored. */
  public String incarnation() {
    return current;
  }

  /**
   * Returns the current incarnation for a position that outlives its client, and that could never
   * be checked without one. Fails retriably until the incarnation is stored.
   */
  public String requireIncarnation() {
    String stored = current;
    if (stored.isEmpty()) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "the store has not accepted the shard's history since the shard was opened",
          "Try again when the store accepts writes.");
    }
    return stored;
  }

  /** Whether the current incarnation is the first of a new cluster. */
  public boolean isNew() {
    return beganMs() == 0;
  }

  /** Returns the store time at which the current incarnation began. */
  public long beganMs() {
    return incarnations.getLast().beganMs();
  }

  /** Returns the beginnings of the incarnations at or after a store time, newest first. */
  public LongStream beginningsSince(long timeMs) {
    return incarnations.reversed().stream()
        .mapToLong(ShardIncarnation::beganMs)
        .filter(it -> it > 0 && it >= timeMs)
        .distinct();
  }

  /** Checks that the shard has an incarnation, whose last writes may nevertheless be lost. */
  public PositionStatus check(String incarnation) {
    Optional<ShardIncarnation> named = ShardIncarnation.parse(shardId, incarnation);
    if (named.isPresent() && incarnations.contains(named.get())) {
      return PositionStatus.VALID;
    }
    return named.isEmpty() || isDropped(named.get()) ? PositionStatus.UNKNOWN : PositionStatus.LOST;
  }

  /** Checks the offset that a reader has reached in an incarnation. */
  public PositionStatus check(String incarnation, QueueId queue, long offset) {
    PositionStatus known = check(incarnation);
    if (known != PositionStatus.VALID
        || incarnation.equals(current)
        || offset <= endOffset(incarnation, queue)) {
      return known;
    }
    return followsLaterMessage(queue, offset, successor(incarnation).beganMs())
        ? PositionStatus.LOST
        : PositionStatus.UNKNOWN;
  }

  /**
   * Whether the offset lies beyond the queue's end, or after a message that was stored later than
   * the time. The offsets that compaction has emptied prove nothing.
   */
  public boolean followsLaterMessage(QueueId queue, long offset, long timeMs) {
    MessageLog log = storage.log();
    long end = log.offsetAt(queue, timeMs + 1);
    return offset > end
        && offset > MessageLookups.firstFrom(log, queue, end, Message::queueOffset).orElse(end);
  }

  /** Returns the first offset whose message a reader of the incarnation may not have seen. */
  public long endOffset(String incarnation, QueueId queue) {
    Optional<ShardIncarnation> named = ShardIncarnation.parse(shardId, incarnation);
    if (named.isEmpty()) {
      return storage.log().bounds(queue).min();
    }
    if (incarnation.equals(current)) {
      return storage.log().bounds(queue).max();
    }
    return storage
        .log()
        .offsetAt(queue, (isDropped(named.get()) ? named.get() : successor(incarnation)).beganMs());
  }

  private boolean isDropped(ShardIncarnation named) {
    return incarnations.size() == MAX_INCARNATIONS
        && named.beganMs() <= incarnations.getFirst().beganMs()
        && !incarnations.contains(named);
  }

  /** Returns the first incarnation after the named one, or else the current incarnation. */
  private ShardIncarnation successor(String incarnation) {
    return ShardIncarnation.parse(shardId, incarnation)
        .flatMap(named ->
            incarnations.contains(named)
                ? incarnations.stream().skip(incarnations.indexOf(named) + 1L).findFirst()
                : incarnations.stream().filter(it -> it.beganMs() > named.beganMs()).findFirst())
        .orElse(incarnations.getLast());
  }

  /**
   * Returns the period of a rewind. Blocks.
   *
   * @param incarnation the incarnation whose writes are lost; empty for the previous one
   */
  public LostPeriod lostPeriod(String incarnation) {
    return lostPeriods.computeIfAbsent(successor(incarnation), this::periodBefore);
  }

  /** Returns the period of a rewind before an opening, where 0 is the current opening. Blocks. */
  public LostPeriod lostPeriodBeforeOpening(long openingsAgo) {
    int last = incarnations.size() - 1;
    return lostPeriods.computeIfAbsent(
        incarnations.get(Math.clamp(last - openingsAgo, 0, last)), this::periodBefore);
  }

  private LostPeriod periodBefore(ShardIncarnation next) {
    int index = incarnations.indexOf(next);
    long fromMs = index == 0 ? 0 : incarnations.get(index - 1).beganMs();
    MessageLog log = storage.log();
    for (QueueId queue : log.queues(Optional.empty(), MAX_SEARCHED_QUEUES)) {
      try {
        long last = Math.max(0, log.offsetAt(queue, next.beganMs()) - 1);
        fromMs =
            Math.max(
                fromMs,
                MessageLookups.firstFrom(log, queue, last, Message::storeTimeMs)
                    .filter(it -> it < next.beganMs())
                    .orElse(0L));
      } catch (StorageException e) {
        LOG.debug("{} cannot be read, so the lost period may be reported too long", queue, e);
      }
    }
    return new LostPeriod(fromMs, next.beganMs() == 0 ? runtime.time().nowMs() : next.beganMs());
  }
}
