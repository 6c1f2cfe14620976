package io.escrowmq.broker.consuming;

import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.offsets.CommitSource;
import io.escrowmq.broker.pop.QueueModeLock;
import io.escrowmq.broker.pop.QueueModeLocks;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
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
            .orElseGet(() -> precedesHeartbeat(request));
    if (!consumes) {
      return null;
    }
    QueueModeLock lock = locks.restoreLock(request.consumerGroup(), request.queue());
    QueueModeLock.Puller puller =
        new QueueModeLock.Puller(
            request.clientId(),
            member.filter(it -> it.type() == Heartbeat.ConsumeType.ACTIVELY).isPresent(),
            () ->
                membershipOf(request).isPresent() || (member.isEmpty() && awaitsHeartbeat(request)),
            () -> wakePulls.accept(request.queue()));
    return lock.onPull(puller, request) ? lock : null;
  }

  /**
   * Whether a pull without a membership comes from a consumer that has reconnected. An official
   * push consumer commits no offset of 0, but differs from a tool by sending no subscription.
   */
  private boolean precedesHeartbeat(PullRequest request) {
    return request.commitOffset().isPresent()
        || (request.subscription().isEmpty()
            && consumers.all(request.consumerGroup()).stream()
                .allMatch(it -> it.membership().model() == Heartbeat.MessageModel.CLUSTERING));
  }

  /** The late pull of a member that has left names its client. */
  private static boolean awaitsHeartbeat(PullRequest request) {
    return request.clientId().isEmpty() && request.connection().isOpen();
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
    if (source.kind() == CommitSource.Kind.PROGRESS || isFromReconnectingClient(source)) {
      QueueModeLock _ = locks.restoreLock(group, queue);
    }
  }

  /**
   * Returns whether a commit takes effect, and records the commit if so. A member knows only its
   * own progress, so its commit never takes back that of POP consumers. Does not block.
   *
   * @param otherRules is told whether the commit is a member's
   * @throws BrokerException if an explicit commit would have no effect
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
            || (lock.progress().committed() >= 0 && isProgress(group, lock, source));
    if ((member && isOvertaken(group, queue, offset, lock, source)) || !otherRules.test(member)) {
      return false;
    }
    if (member) {
      lock.onMemberCommit(offset);
    } else {
      lock.onMove(offset);
    }
    return true;
  }

  private static boolean isOvertaken(
      String group, QueueId queue, long offset, QueueModeLock lock, CommitSource source) {
    long popped = lock.progress().committed();
    if (offset < popped && source.kind() == CommitSource.Kind.EXPLICIT) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "group %s cannot go back from offset %s to %s of %s, because it reads the queue both by POP and by pull"
              .formatted(group, popped, offset, queue),
          "Reset the group with './mq group reset' or 'mqadmin resetOffsetByTime', or stop its consumers first.");
    }
    return offset < popped;
  }

  private boolean isProgress(String group, QueueModeLock lock, CommitSource source) {
    return switch (source.kind()) {
      case PULL, PROGRESS -> true;
      case REQUEST ->
          isAutomatic(group, source)
              || (source.clientId().isEmpty()
                  && lock.wasPulledWithin(OffsetResetFences.RECONNECT_TIMEOUT_MS));
      case EXPLICIT, OTHER -> false;
    };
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
    return !source.isAwaited() && isReconnecting();
  }

  private boolean isReconnecting() {
    return time.steadyMs() - startedMs < OffsetResetFences.RECONNECT_TIMEOUT_MS;
  }
}
