package io.escrowmq.server.rest.jobs;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.server.jobs.TopicQueues;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Set;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Counts the unfinished messages that a stored job loses on one broker: the dead letters of its
 * deleted groups, and the messages that its deliveries skip.
 *
 * @param broker the broker without permission checks
 */
record JobLoss(BrokerServices broker, StoredJob job) {

  static void requireAccepted(@Nullable Long expected, long unfinished, String name) {
    MessageLossGuard.require(
        expected, unfinished, "undelivered messages and dead letters of job " + name);
  }

  long ofDeletion() {
    return of(List.of(), (_, _) -> Long.MAX_VALUE);
  }

  /**
   * Returns the loss of a change.
   *
   * @param skipsTo the offset before which a stored delivery delivers no further message
   */
  long of(List<String> keptGroups, ToLongBiFunction<JobDelivery, QueueId> skipsTo) {
    return job.plan().groups(job.name()).stream()
            .filter(it -> !keptGroups.contains(it))
            .mapToLong(it -> TopicQueues.deadLettersOf(broker, it) + waitingResends(it))
            .sum()
        + job.plan().deliveries().stream().mapToLong(it -> skipped(it, skipsTo)).sum();
  }

  private long waitingResends(String group) {
    return BrokerAdmin.of(broker).groups().status(group).queues().stream()
        .filter(it -> MessageOrigin.isRetry(it.queue().topic()))
        .mapToLong(it -> it.lag())
        .sum();
  }

  private long skipped(JobDelivery delivery, ToLongBiFunction<JobDelivery, QueueId> skipsTo) {
    return broker
        .operations()
        .groups()
        .progress()
        .places(delivery.group(job.name()), Set.of(delivery.topic()))
        .entrySet()
        .stream()
        .mapToLong(it ->
            Math.clamp(
                skipsTo.applyAsLong(delivery, it.getKey()) - it.getValue().offset(),
                0,
                it.getValue().behind()))
        .sum();
  }
}
