package io.escrowmq.broker.consuming;

import io.escrowmq.broker.layouts.ResizeGate;
import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.members.DeliveryTracker;
import io.escrowmq.broker.offsets.CommitSource;
import io.escrowmq.broker.offsets.OffsetListener;
import io.escrowmq.broker.offsets.OffsetRange;
import io.escrowmq.broker.pop.PopService;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Passes commits, offset resets and the end of a pause to pull and POP consumption. Thread-safe.
 */
public final class GroupChangeDispatcher implements OffsetListener {

  /** The time that a push consumer gets to act on the notification of a reset. */
  private static final long NOTIFICATION_TIMEOUT_MS = 1_000;

  private final ConsumerGroups consumers;
  private final OffsetResetFences fences;
  private final StaleCommitFilter staleCommits;
  private final PullModeArbiter modes;
  private final PullWaiters pulls;
  private final PopService pops;
  private final DeliveryTracker deliveries;
  private final ResizeGate resizeGate;

  GroupChangeDispatcher(
      ConsumerGroups consumers,
      OffsetResetFences fences,
      PullModeArbiter modes,
      PullWaiters pulls,
      PopService pops,
      DeliveryTracker deliveries,
      ResizeGate resizeGate) {
    this.resizeGate = resizeGate;
    this.consumers = consumers;
    this.fences = fences;
    this.staleCommits = new StaleCommitFilter(consumers);
    this.modes = modes;
    this.pulls = pulls;
    this.pops = pops;
    this.deliveries = deliveries;
  }

  @Override
  public void beforeCommit(String group, QueueId queue, CommitSource source) {
    modes.beforeCommit(group, queue, source);
  }

  @Override
  public boolean acceptsCommit(String group, QueueId queue, long offset, CommitSource source) {
    return modes.acceptsCommit(
        group,
        queue,
        offset,
        source,
        member ->
            fences.acceptsCommit(group, queue, offset, member)
                && staleCommits.accepts(group, queue, offset, source));
  }

  @Override
  public void onOffsetChanged(String group, QueueId queue, long offset) {
    deliveries.committed(group, queue, offset);
    pops.onOffsetChanged(group, queue, offset);
  }

  @Override
  public void onOffsetsDeleted(String group) {
    fences.remove(group);
    consumers.filterConflicts().remove(group);
    resizeGate.forget(group);
    staleCommits.remove(group);
    pops.onOffsetsDeleted(group);
  }

  /** Omits the messages that POP consumers have acknowledged out of order. */
  @Override
  public List<OffsetRange> unfinished(String group, QueueId queue, long committed, long to) {
    if (committed >= to) {
      return List.of();
    }
    return pops.snapshot(Optional.of(List.of(group)))
        .of(group, queue)
        .filter(it -> it.unacknowledged().firstKey() >= committed)
        .map(it ->
            Stream.concat(
                    it.unacknowledged().headMap(to).keySet().stream().map(OffsetRange::of),
                    Stream.of(new OffsetRange(Math.min(it.cursor(), to), to)))
                .toList())
        .orElse(List.of(new OffsetRange(committed, to)));
  }

  @Override
  public void onReset(String group, Map<QueueId, Long> offsets) {
    fences.add(group, offsets);
    modes.onReset(group, offsets);
    offsets.keySet().stream()
        .map(QueueId::topic)
        .distinct()
        .forEach(topic -> resizeGate.onReset(group, topic));
    staleCommits.remove(group);
    offsets.keySet().forEach(queue -> deliveries.remove(group, queue));
  }

  /** Applies a written reset to the group's waiting pulls and to its POP state. Blocks. */
  public void afterReset(String group, Map<QueueId, Long> offsets) {
    // A push consumer that got both the notification and a redirection would replay the messages
    // twice. Its waiting pulls therefore end empty, and only a further stale pull is redirected.
    Set<ClientConnection> notified =
        consumers.all(group).stream()
            .filter(member -> member.membership().type() != Heartbeat.ConsumeType.ACTIVELY)
            .map(GroupDirectory.Consumer::connection)
            .collect(Collectors.toSet());
    for (QueueId queue : offsets.keySet()) {
      pulls.endAfter(
          NOTIFICATION_TIMEOUT_MS,
          queue,
          pull -> pull.consumerGroup().equals(group) && notified.contains(pull.connection()));
      pulls.appended(queue);
    }
    pops.reset(group, offsets);
  }

  /** Wakes the waiting requests after a group's pause. Does not block. */
  public void resumed(String group) {
    pulls.wake(group);
    pops.wake(group);
  }

  void served(PullRequest pull, long nextOffset) {
    staleCommits.served(pull, nextOffset);
  }

  void expire() {
    staleCommits.expire();
    consumers.filterConflicts().expire();
  }
}
