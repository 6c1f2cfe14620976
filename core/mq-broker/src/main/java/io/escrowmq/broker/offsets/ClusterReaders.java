package io.escrowmq.broker.offsets;

import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the groups that read a topic on the other shards. One scan of each shard's offsets serves
 * all topics for a while. Thread-safe; blocks.
 */
public final class ClusterReaders {
  /** The age of a scan by which an operator's change counts unread messages. */
  public static final Duration MAX_AGE_FOR_CHANGES = Duration.ofMillis(200);

  public static final Duration MAX_AGE_FOR_RETENTION = Duration.ofSeconds(30);

  /** Monitoring lets all shards together spend one part in this many of their time on scans. */
  private static final int PAUSE_PER_SCAN = 20;

  private final PeerShards peers;
  private final TimeSource time;
  private final Duration maxAge;

  /** The groups by shard and topic. An unreadable shard keeps its last result. */
  private final Map<Integer, Map<String, Set<String>>> scanned = new HashMap<>();

  private long expiryNanos;
  private long lagScanEndNanos;
  private long lagScanCostNanos;
  private boolean complete;

  public ClusterReaders(PeerShards peers, TimeSource time, Duration maxAge) {
    this.peers = peers;
    this.time = time;
    this.maxAge = maxAge;
    this.expiryNanos = time.nanos();
    this.lagScanEndNanos = expiryNanos;
  }

  /** Creates an instance for {@link #topicsByGroup}. */
  public static ClusterReaders forLags(BrokerRuntime runtime) {
    return new ClusterReaders(runtime.peers(), runtime.time(), MAX_AGE_FOR_RETENTION);
  }

  /** Returns the groups that are known to have offsets in the topic on another shard. */
  public synchronized Set<String> groupsOf(String topic) {
    if (time.nanos() - expiryNanos >= 0) {
      scan();
    }
    Set<String> groups = new HashSet<>();
    scanned.values().forEach(it -> groups.addAll(it.getOrDefault(topic, Set.of())));
    return groups;
  }

  /**
   * Returns the topics in which each group has offsets on another shard, except for links, which
   * read only some shards. The result is the more recent, the less a scan costs.
   *
   * @param monitoring whether the caller asks regularly, and accepts an older result
   */
  public synchronized Map<String, Set<String>> topicsByGroup(boolean monitoring) {
    long startNanos = time.nanos();
    long pauseNanos = lagScanCostNanos * peers.count() * (monitoring ? PAUSE_PER_SCAN : 1);
    if (startNanos - lagScanEndNanos >= Math.min(pauseNanos, maxAge.toNanos())) {
      scan();
      lagScanEndNanos = time.nanos();
      lagScanCostNanos = lagScanEndNanos - startNanos;
    }
    Map<String, Set<String>> topics = new HashMap<>();
    for (Map<String, Set<String>> shard : scanned.values()) {
      shard.forEach((topic, groups) ->
          groups.forEach(it -> topics.computeIfAbsent(it, _ -> new HashSet<>()).add(topic)));
    }
    topics.keySet().removeIf(it -> it.startsWith(LinkServices.GROUP_PREFIX));
    return topics;
  }

  /** Makes the next {@link #topicsByGroup} scan again. */
  public synchronized void expire() {
    lagScanCostNanos = 0;
  }

  /**
   * Scans again unless the last scan is very recent. Call this before a lasting step that would be
   * wrong if an operator has just deleted a group's offsets.
   */
  public synchronized void refresh() {
    if (time.nanos() - (expiryNanos - maxAge.toNanos()) >= MAX_AGE_FOR_CHANGES.toNanos()) {
      scan();
    }
  }

  /**
   * Returns the offsets of this shard's groups, and an empty map if further groups may have offsets
   * only on other shards.
   */
  public synchronized Collection<Map<QueueId, Long>> withOthers(
      String topic, Map<String, Map<QueueId, Long>> local) {
    List<Map<QueueId, Long>> all = new ArrayList<>(local.values());
    if (!local.isEmpty() && !(local.keySet().containsAll(groupsOf(topic)) && complete)) {
      all.add(Map.of());
    }
    return all;
  }

  /** Whether {@link #groupsOf} has read the offsets of every other shard at least once. */
  public synchronized boolean knowsAllShards() {
    return scanned.size() >= peers.count() - 1;
  }

  private void scan() {
    complete = true;
    for (int shard = 0; shard < peers.count(); shard++) {
      try {
        if (shard != peers.self()) {
          scanned.put(shard, GroupCursors.groupsIn(peers.tables(shard)));
        }
      } catch (StorageException _) {
        complete = false;
      }
    }
    expiryNanos = time.nanos() + maxAge.toNanos();
  }
}
