package io.escrowmq.broker.consuming;

import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.offsets.CommitSource;
import io.escrowmq.spi.protocol.Heartbeat.ConsumeType;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps outdated commits from undoing the progress of a live push consumer. The official client
 * sends such commits in two cases (see its {@code RemoteBrokerOffsetStore}). A queue's former owner
 * commits its last offset until it rebalances, which is common after a restart of the broker. And
 * one client commits from two threads, in pulls and in requests, which can overtake each other.
 * Each thread's offsets ascend, so an offset below the same thread's previous one is a seek.
 *
 * <p>Only an offset that its client has reached by pulling counts as progress. Any other offset may
 * date from before a restore or a reset, and would skip messages if the queue's owner could not
 * overwrite it. Thread-safe if the commits of one queue do not overlap; never blocks.
 */
final class StaleCommitFilter {

  private record GroupQueue(String group, QueueId queue) {}

  private record Reader(String group, QueueId queue, String clientId) {}

  /** The client that committed the current offset, and its last commit of each kind. */
  private record Progress(String clientId, long inPull, long inRequest) {

    long current() {
      return Math.max(inPull, inRequest);
    }

    boolean isSeek(CommitSource source, long offset) {
      return source.clientId().equals(clientId)
          && offset < (source.kind() == CommitSource.Kind.PULL ? inPull : inRequest);
    }

    Progress after(CommitSource source, long offset) {
      if (!source.clientId().equals(clientId) || offset < current()) {
        return new Progress(source.clientId(), offset, offset);
      }
      return source.kind() == CommitSource.Kind.PULL
          ? new Progress(clientId, offset, inRequest)
          : new Progress(clientId, inPull, offset);
    }
  }

  private final ConsumerGroups consumers;
  private final Map<GroupQueue, Progress> progress = new ConcurrentHashMap<>();
  private final Map<Reader, Long> servedUntil = new ConcurrentHashMap<>();

  StaleCommitFilter(ConsumerGroups consumers) {
    this.consumers = consumers;
  }

  /** Records that a pull has read its queue up to the offset. */
  void served(PullRequest pull, long nextOffset) {
    servedUntil.merge(
        new Reader(pull.consumerGroup(), pull.queue(), pull.clientId()), nextOffset, Math::max);
  }

  /** Returns whether the commit takes effect, and records the commit if so. */
  boolean accepts(String group, QueueId queue, long offset, CommitSource source) {
    GroupQueue key = new GroupQueue(group, queue);
    if (source.isAwaited()) {
      progress.remove(key);
      return true;
    }
    Progress last = progress.getOrDefault(key, new Progress(source.clientId(), offset, offset));
    boolean stale =
        offset < last.current()
            && !last.isSeek(source, offset)
            && last.current()
                <= servedUntil.getOrDefault(new Reader(group, queue, last.clientId()), 0L)
            && isMember(group, last.clientId(), ConsumeType.PASSIVELY)
            && !isMember(group, source.clientId(), ConsumeType.ACTIVELY);
    if (!stale) {
      progress.put(key, last.after(source, offset));
    }
    return !stale;
  }

  /** Forgets a group's progress after a reset or a deletion of its offsets. */
  void remove(String group) {
    progress.keySet().removeIf(key -> key.group().equals(group));
    servedUntil.keySet().removeIf(reader -> reader.group().equals(group));
  }

  /** Forgets the groups without members, and the clients that have left. */
  void expire() {
    progress.keySet().removeIf(key -> !consumers.online(key.group()));
    Map<String, List<String>> members = new HashMap<>();
    servedUntil
        .keySet()
        .removeIf(
            it -> !members.computeIfAbsent(it.group(), consumers::members).contains(it.clientId()));
  }

  private boolean isMember(String group, String clientId, ConsumeType type) {
    return consumers.all(group).stream()
        .anyMatch(it -> it.clientId().equals(clientId) && it.membership().type() == type);
  }
}
