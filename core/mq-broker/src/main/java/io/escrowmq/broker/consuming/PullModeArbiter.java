package io.escrowmq.broker.consuming;

import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.offsets.CommitSource;
import io.escrowmq.broker.pop.QueueModeLock;
import io.escrowmq.broker.pop.QueueModeLocks;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link QueueModeLock} to the pulls and commits of a group's consumers. Tools that
 * only use the group's name, and broadcasting members, read any offset at any time. Thread-safe.
 */
final class PullModeArbiter {

  private final QueueModeLocks locks;
  private final ConsumerGroups consumers;
  private final Consumer<QueueId> wakePulls;
  private final TimeSource time;
  private final long startedMs;

  PullModeArbiter(
      QueueModeLocks locks,
      ConsumerGroups consumers,
      Consumer<QueueId> wakePulls,
      TimeSource time) {
    this.locks = locks;
    this.consumers = consumers;
    this.wakePulls = wakePulls;
    this.time = time;
    this.startedMs = time.steadyMs();
  }

  /** Records a pull, and returns the lock if the pull must obey it. May block. */
  @Nullable QueueModeLock register(PullRequest request) {
    Optional<Heartbeat.Consumer> member = membershipOf(request);
    boolean consumes =
        member
            .map(it -> sharesProgress(it, request.queue().topic()))
            .orElseGet(() -> request.commitOffset().isPresent() && isReconnecting());
    if (!consumes) {
      return null;
    }
    QueueModeLock lock = locks.restoreLock(request.consumerGroup(), request.queue());
    QueueModeLock.Puller puller =
        new QueueModeLock.Puller(
            request.clientId(),
            member.filter(it -> it.type() == Heartbeat.ConsumeType.ACTIVELY).isPresent(),
            () -> membershipOf(request).isPresent(),
            () -> wakePulls.accept(request.queue()));
    return lock.onPull(puller, request) ? lock : null;
  }

  /** A pull consumer that assigns its queues itself declares no subscription. */
  private static boolean sharesProgress(Heartbeat.Consumer member, String topic) {
    return member.model() == Heartbeat.MessageModel.CLUSTERING
        && (member.type() == Heartbeat.ConsumeType.PASSIVELY
            || member.subscriptions().stream().anyMatch(it -> it.topic().equals(topic)));
  }

  private Optional<Heartbeat.Consumer> membershipOf(PullRequest request) {
    return consumers.membership(request.consumerGroup(), request.connection(), request.clientId());
  }

  /**
   * Excludes the messages that POP consumers have finished from a pull that holds the lock. May
   * block.
   *
   * @return true if the pull has moved to the group's offset
   */
  boolean skipFinished(PendingPull pull, QueueModeLock lock) {
    QueueModeLock.Progress progress = lock.progress();
    pull.unacknowledged = null;
    if (pull.nextOffset < progress.committed()) {
      pull.nextOffset = progress.committed();
      return true;
    }
    if (pull.request.offset() < progress.cursor()) {
      LongPredicate stored =
          locks.unacknowledged(pull.request.consumerGroup(), pull.request.queue());
      // A reset may have deleted the leases during the read.
      pull.unacknowledged = lock.progress().cursor() >= progress.cursor() ? stored : null;
    }
    return false;
  }

  /** Loads the POP state that a reconnecting consumer's commit must not undo. May block. */
  void beforeCommit(String group, QueueId queue, CommitSource source) {
    if (isFromReconnectingClient(source)) {
      QueueModeLock _ = locks.restoreLock(group, queue);
    }
  }

  /**
   * Returns whether a commit takes effect, and records the commit if so. A member knows only its
   * own progress, so its commit never takes back that of POP consumers. Does not block.
   *
   * @param otherRules is told whether the commit is a member's
   */
  boolean acceptsCommit(
      String group,
      QueueId queue,
      long offset,
      CommitSource source,
      Predicate<Boolean> otherRules) {
    QueueModeLock lock = locks.findLock(group, queue).orElse(null);
    if (lock == null) {
      return otherRules.test(false);
    }
    boolean member =
        lock.isMemberCommit(source.clientId())
            || (lock.progress().committed() >= 0 && isAutomatic(group, source));
    if ((member && offset < lock.progress().committed()) || !otherRules.test(member)) {
      return false;
    }
    if (member) {
      lock.onMemberCommit(offset);
    } else {
      lock.onMove(offset);
    }
    return true;
  }

  /** Whether the commit comes from a push consumer, which may not have pulled the queue yet. */
  private boolean isAutomatic(String group, CommitSource source) {
    return consumers.all(group).stream()
        .filter(it -> it.clientId().equals(source.clientId()))
        .findFirst()
        .map(it -> it.membership().type() == Heartbeat.ConsumeType.PASSIVELY)
        .orElseGet(() -> isFromReconnectingClient(source));
  }

  void onReset(String group, Map<QueueId, Long> offsets) {
    offsets.forEach((queue, to) -> locks.findLock(group, queue).ifPresent(it -> it.onMove(to)));
  }

  private boolean isFromReconnectingClient(CommitSource source) {
    return source.kind() != CommitSource.Kind.OTHER && isReconnecting();
  }

  private boolean isReconnecting() {
    return time.steadyMs() - startedMs < OffsetResetFences.RECONNECT_TIMEOUT_MS;
  }
}
