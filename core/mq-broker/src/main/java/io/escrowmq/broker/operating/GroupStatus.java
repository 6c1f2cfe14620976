package io.escrowmq.broker.operating;

import io.escrowmq.broker.layouts.ResizeWait;
import io.escrowmq.broker.members.Outage;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.QueueId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The progress of a consumer group on one broker.
 *
 * @param outage the failure of a dependency for which consumers wait; only one broker knows of it
 * @param active whether the group has a member, or has requested messages recently
 * @param waitingForRetry the number of messages that pulling consumers have sent back, and that are
 *     not in the retry topic yet
 * @param queues in ascending order, all read queues of the topics in which the group has an offset
 *     on any shard, and the non-empty queues of its subscriptions and its retry topic
 * @param resizeWaits the resized topics whose newer messages the group does not receive yet
 * @param mayHaveDropped whether a POP consumer received a message in the last 24 hours that the
 *     client acknowledges even after a failure
 * @param lastPossibleDropMs the last time of that, in milliseconds since the epoch; 0 for none
 */
public record GroupStatus(
    String group,
    Optional<Instant> pausedAt,
    Optional<Outage> outage,
    boolean active,
    long waitingForRetry,
    List<QueueStatus> queues,
    List<ResizeWait> resizeWaits,
    boolean mayHaveDropped,
    long lastPossibleDropMs) {

  public GroupStatus {
    queues = List.copyOf(queues);
  }

  /** Returns the number of messages that the group has yet to consume, including retries. */
  public long lag() {
    return waitingForRetry + queues.stream().mapToLong(QueueStatus::lag).sum();
  }

  /** Returns the part of the lag that has failed at least once. */
  public long retrying() {
    return waitingForRetry + queues.stream().mapToLong(QueueStatus::retrying).sum();
  }

  /** Returns a copy with other queues, and with the waits of their topics. */
  public GroupStatus withQueues(List<QueueStatus> others) {
    List<ResizeWait> waits =
        resizeWaits.stream()
            .filter(wait -> others.stream().anyMatch(it -> it.queue().topic().equals(wait.topic())))
            .toList();
    return new GroupStatus(
        group,
        pausedAt,
        outage.filter(
            it -> others.stream().anyMatch(one -> it.topics().contains(one.queue().topic()))),
        active,
        waitingForRetry,
        others,
        waits,
        mayHaveDropped,
        lastPossibleDropMs);
  }

  /** Returns a copy with the part of the outage's exception that a caller may see. */
  public GroupStatus withShownFailure(Function<Outage, ConsumerFailure> show) {
    return new GroupStatus(
        group,
        pausedAt,
        outage.map(it -> it.withFailure(show.apply(it))),
        active,
        waitingForRetry,
        queues,
        resizeWaits,
        mayHaveDropped,
        lastPossibleDropMs);
  }

  Map<QueueId, GroupProgress.Backlog> backlog() {
    Map<QueueId, GroupProgress.Backlog> backlog = new TreeMap<>();
    queues.forEach(
        it -> backlog.put(it.queue(), new GroupProgress.Backlog(it.lag(), it.inFlight())));
    return backlog;
  }
}
