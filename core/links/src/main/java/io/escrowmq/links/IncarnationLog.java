package io.escrowmq.links;

import io.escrowmq.broker.StoreRewinds;
import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.links.protocol.DescribeRequest;
import io.escrowmq.links.protocol.Incarnation;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.ResumeRules;
import io.escrowmq.links.protocol.SourceDescription;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.ServerSecret;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records each start of a source broker, with the end offsets of its linked queues. Thread-safe.
 */
final class IncarnationLog {

  private static final Logger LOG = LoggerFactory.getLogger(IncarnationLog.class);
  private static final String HISTORY_TABLE = "link-incarnations";
  private static final String HISTORY_KEY = "history";
  private static final String REPLACED_KEY = "replaced";
  private static final String ENDS_TABLE = "link-start-offsets";
  private static final int QUEUES_PER_ROW = 2_000;

  private final Storage storage;
  private final TimeSource time;
  private final LinkTables tables;
  private final ShardHistory shard;
  private final StoreRewinds rewinds;
  private final long id;
  private final Map<String, List<Long>> endsAtStart = new TreeMap<>();
  private List<Incarnation> history = List.of();
  private volatile long replacedAtMs;

  IncarnationLog(
      Storage storage,
      TimeSource time,
      LinkTables tables,
      ShardHistory shard,
      StoreRewinds rewinds,
      long id) {
    this.storage = storage;
    this.time = time;
    this.tables = tables;
    this.shard = shard;
    this.rewinds = rewinds;
    this.id = id;
  }

  long currentId() {
    return id;
  }

  /**
   * Records the end offsets of the linked queues, given the queue count of each topic. Must run
   * before the broker appends any message. A broker without links writes nothing.
   */
  synchronized void start(Map<String, Integer> queueCounts) {
    queueCounts.forEach((topic, queues) ->
        endsAtStart.put(
            topic,
            IntStream.range(0, queues)
                .mapToObj(queue -> storage.log().bounds(new QueueId(topic, queue)).max())
                .toList()));
    if (!queueCounts.isEmpty()) {
      tryToStore();
    }
  }

  /** Stores the current incarnation now if possible, and otherwise when a session opens. */
  void tryToStore() {
    try {
      List<Incarnation> _ = history();
    } catch (BrokerException e) {
      LOG.warn(
          "links copy nothing from this broker until the store accepts writes: {}", e.describe());
    }
  }

  /** Returns the incarnations, after storing the current one if necessary. */
  synchronized List<Incarnation> history() {
    if (history.isEmpty()) {
      List<Incarnation> all = new ArrayList<>(stored());
      if (all.getLast().id() != id) {
        append(all);
      }
      replacedAtMs =
          tables
              .row(HISTORY_TABLE, REPLACED_KEY)
              .map(it -> LinkTables.valueOf(it).number())
              .orElse(0L);
      history = List.copyOf(all);
    }
    return history;
  }

  /**
   * Returns when a receiver last knew a start that this store lacks; 0 if none has. Valid once a
   * session is open. Unlike a recovery event, this also covers a wiped store.
   */
  long replacedAtMs() {
    return replacedAtMs;
  }

  private List<Incarnation> stored() {
    return tables
        .row(HISTORY_TABLE, HISTORY_KEY)
        .map(row -> Incarnation.readAll(LinkTables.valueOf(row)))
        .orElseGet(() -> List.of(new Incarnation(0, storeId(), 0)));
  }

  /**
   * Returns the store's id. The id is derived from the server secret, so it is the same even in a
   * backup that was made before the first link.
   */
  private long storeId() {
    return ByteBuffer.wrap(ServerSecret.derived(storage.tables(), "link store id").orElseThrow())
        .getLong();
  }

  private void append(List<Incarnation> all) {
    long number = all.getLast().number() + 1;
    all.add(
        new Incarnation(
            number,
            id,
            endsAtStart.values().stream().flatMap(List::stream).mapToLong(it -> it).sum()));
    List<Mutation> changes = endRows(number);
    if (all.size() > LinkLimits.MAX_INCARNATIONS + 1) {
      changes.addAll(tables.deletions(ENDS_TABLE, all.remove(1).number() + "@"));
    }
    changes.add(
        LinkTables.put(HISTORY_TABLE, HISTORY_KEY, out -> out.list(all, Incarnation::write)));
    tables.write(changes);
  }

  private List<Mutation> endRows(long number) {
    List<Mutation> rows = new ArrayList<>();
    var topics = endsAtStart.entrySet().iterator();
    while (topics.hasNext()) {
      rows.add(
          LinkTables.put(
              ENDS_TABLE,
              number + "@" + rows.size(),
              out -> {
                for (int queues = 0; queues < QUEUES_PER_ROW && topics.hasNext(); ) {
                  var topic = topics.next();
                  out.text(topic.getKey()).list(topic.getValue(), (end, to) -> to.number(end));
                  queues += 1 + topic.getValue().size();
                }
              }));
    }
    return rows;
  }

  /**
   * Opens a recovery event if a receiver knows a start, or has passed a message, that this store
   * lacks. Idempotent; blocks for a new rewind.
   */
  void reportRewind(String site, DescribeRequest request, SourceDescription source) {
    List<Incarnation> known = request.incarnations();
    List<Incarnation> own = source.incarnations();
    if (!known.isEmpty() && !own.contains(known.getLast())) {
      long nowMs = time.nowMs();
      tables.write(List.of(LinkTables.put(HISTORY_TABLE, REPLACED_KEY, out -> out.number(nowMs))));
      replacedAtMs = nowMs;
    }
    // A wiped store has no start in common with the receiver, and no period to report.
    Optional<Incarnation> fork = ResumeRules.firstUnknown(known, own);
    if (fork.isPresent() && (!own.contains(known.getLast()) || hasPassedFork(request, source))) {
      var _ =
          rewinds.reportBeforeOpening(
              own.getLast().number() - fork.get().number(),
              "the link to site " + site + " has seen writes that the store lacks");
    }
  }

  private static boolean hasPassedFork(DescribeRequest request, SourceDescription source) {
    Map<QueueId, Long> passed = new HashMap<>();
    request.positions().stream()
        .filter(LinkPosition::isVerified)
        .forEach(it -> passed.put(it.source(), it.next()));
    return source.queues().stream()
        .anyMatch(it -> it.forkOffset() >= 0 && it.forkOffset() < passed.getOrDefault(it.id(), 0L));
  }

  /**
   * Returns the end offsets at the start of an incarnation, for the topics that were linked then.
   */
  Map<String, List<Long>> endsAtStartOf(Incarnation incarnation) {
    Map<String, List<Long>> ends = new HashMap<>();
    for (TableRow row : tables.rows(ENDS_TABLE, incarnation.number() + "@")) {
      for (ByteReader in = LinkTables.valueOf(row); in.hasMore(); ) {
        ends.put(in.text(), in.list(ByteReader::number));
      }
    }
    return ends;
  }

  /**
   * Returns the queue's end at the last opening of the shard that precedes an offset, or -1. The
   * result can be above the fork, which the receiver's {@link ForkVerifier} then notices.
   */
  long endAtOpeningBefore(QueueId queue, long offset) {
    return shard
        .beginningsSince(0)
        .map(beganMs -> storage.log().offsetAt(queue, beganMs + 1))
        .filter(end -> end < offset)
        .findFirst()
        .orElse(-1);
  }
}
