package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.members.CapacityMeter;
import io.escrowmq.storage.raft.members.GroupStatus;
import io.escrowmq.storage.raft.members.MemberTransport;
import io.escrowmq.storage.raft.placement.ReplicaMove;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills the store of a move's target from the shard's replicas, and then follows the end of their
 * log. The target has no Raft node meanwhile, so a slow copy meets neither JRaft's snapshot timeout
 * nor the truncation of the Raft log, and blocks nothing in the group. Runs on the thread of the
 * {@link ShardGroup}.
 */
final class ReplicaCopier {

  private static final Logger log = LoggerFactory.getLogger(ReplicaCopier.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final Duration TAIL_INTERVAL = Duration.ofMillis(20);

  /** A larger gap is fetched from a follower, and a smaller one from the leader. */
  private static final long LARGE_GAP_BYTES = 4 << 20;

  private final GroupSettings settings;
  private final ReplicaMove move;
  private final MemberStore store;
  private final CapacityMeter capacity;
  private final GroupClient group;
  private final MoveThrottle throttle;
  private final PeerDataClient others;

  /** The member that is being read, with its last status. */
  private @Nullable Source source;

  /** The members whose transfer has failed, which are avoided until no other member is left. */
  private final Set<Endpoint> failed = new HashSet<>();

  private long checkpointedEnd;
  private boolean copied;
  private boolean waitsForRoom;

  private record Source(Endpoint member, GroupStatus status) {}

  ReplicaCopier(
      GroupSettings settings,
      ReplicaMove move,
      MemberStore store,
      MemberTransport transport,
      CapacityMeter capacity,
      TimeSource clock) {
    this.settings = settings;
    this.move = move;
    this.store = store;
    this.capacity = capacity;
    this.group = new GroupClient(settings.shard(), settings.list(), transport);
    this.throttle =
        new MoveThrottle(settings.moveBytesPerSecond(), this::sampleSource, this::hasRoom, clock);
    this.others =
        new PeerDataClient(settings, transport, store::isEnding, clock, Optional.of(throttle));
    this.checkpointedEnd = store.current().end();
  }

  /** Copies until the store {@linkplain MemberStore#isEnding is ending}. */
  void run() {
    String lastFailure = "";
    while (!store.isEnding()) {
      try {
        Source selected = selectSource();
        failed.add(selected.member()); // unless the next line returns
        fetch(selected);
        failed.clear();
        lastFailure = "";
      } catch (StorageException.Closed e) {
        if (!store.isEnding()) {
          throw e;
        }
      } catch (IOException e) {
        if (!store.isEnding()) {
          if (!e.toString().equals(lastFailure)) {
            log.info("{}: the copy is interrupted: {}", describe(), e.getMessage());
          }
          lastFailure = e.toString();
          others.clock().sleep(RETRY_INTERVAL);
        }
      }
    }
  }

  /**
   * Prefers the move's source for a large gap, because no other copy uses that member. Only the
   * leader is sure to have the end of the log.
   */
  private Source selectSource() throws IOException {
    List<Source> running = new ArrayList<>();
    for (Endpoint member : settings.stores()) {
      group
          .status(member)
          .filter(status -> status.end() != GroupStatus.NONE)
          .ifPresent(status -> running.add(new Source(member, status)));
    }
    long end = store.current().end();
    running.removeIf(it -> !it.status().leads() && it.status().end() <= end);
    if (running.stream().allMatch(it -> failed.contains(it.member()))) {
      failed.clear();
    }
    return running.stream()
        .filter(it -> !failed.contains(it.member()))
        .min(Comparator.comparingInt(it -> rank(it, end)))
        .orElseThrow(() -> new IOException("the shard has no reachable leader"));
  }

  private int rank(Source candidate, long ownEnd) {
    if (candidate.status().leads()) {
      return 2;
    }
    if (candidate.status().end() - ownEnd <= LARGE_GAP_BYTES) {
      return 3;
    }
    return candidate.member().toString().equals(move.from()) ? 0 : 1;
  }

  /** Reads a follower up to its present end, and a leader for as long as it leads. */
  private void fetch(Source selected) throws IOException {
    switchTo(selected);
    CatchUpFetcher fetcher = new CatchUpFetcher(store, others);
    PeerDataClient.PartSize size = others.partSize();
    boolean fromLeader = selected.status().leads();
    while (fromLeader ? sourceLeads() : store.current().end() < selected.status().end()) {
      long before = store.current().end();
      int requestedBytes = size.bytes();
      if (!fetcher.fetchPart(selected.member(), size) && !fromLeader) {
        throw new IOException(selected.member() + " has the log only up to position " + before);
      }
      long end = store.current().end();
      checkpointIfDue(end);
      if (fromLeader && !copied && end >= selected.status().end()) {
        copied = true;
        log.info("{}: copied", describe());
      }
      if (end - before < requestedBytes / 2) {
        others.clock().sleep(TAIL_INTERVAL);
      }
    }
  }

  private void switchTo(Source selected) {
    if (source == null || !source.member().equals(selected.member())) {
      log.info("{}: fetching from {}", describe(), selected.member());
      throttle.onNewSource();
    }
    source = selected;
  }

  private boolean sourceLeads() {
    return source != null && source.status().leads();
  }

  /** Refreshes the source's status, and returns the end of its log. */
  private long sampleSource() {
    Source last = source;
    if (last == null) {
      return GroupStatus.NONE;
    }
    Optional<GroupStatus> status = group.status(last.member());
    status.ifPresent(it -> source = new Source(last.member(), it));
    return status.map(GroupStatus::end).orElse(GroupStatus.NONE);
  }

  /** Whether the copy may grow without taking the space that the serving shards need. */
  private boolean hasRoom() {
    boolean full = capacity.measure().filter(it -> it.roomBytes(store.sizeBytes()) < 0).isPresent();
    if (full && !waitsForRoom) {
      log.warn(
          "{}: waiting for disk space, because the other shards need the rest. Free disk space, or"
              + " cancel the move",
          describe());
    }
    waitsForRoom = full;
    return !full;
  }

  /** Without checkpoints, a restart after a kill would replay the whole copied log. */
  private void checkpointIfDue(long end) {
    if (end - checkpointedEnd >= settings.timing().checkpointBytes()) {
      checkpointedEnd = end;
      store.add(open -> {
        var _ = open.checkpoint();
      });
    }
  }

  private String describe() {
    return move.describe(settings.shard());
  }
}
