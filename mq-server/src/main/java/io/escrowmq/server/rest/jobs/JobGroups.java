package io.escrowmq.server.rest.jobs;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.server.jobs.TopicQueues;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates and deletes the consumer groups of a job.
 *
 * @param broker the broker without permission checks
 * @param before the stored job
 */
record JobGroups(BrokerServices broker, String name, Optional<StoredJob> before) {

  /**
   * The retry limit of a job's consumer groups, which is the highest that the broker allows. While
   * a destination is down, each restart of the worker process uses up one attempt of the
   * undelivered messages.
   */
  private static final int MAX_RETRIES = 10_000;

  void checkAvailable(StoredJob job) {
    for (String group : Stream.concat(Stream.of(name), job.plan().groups(name).stream()).toList()) {
      if (directory().find(group).filter(it -> !isOwn(it)).isPresent()) {
        throw ApiException.conflict(
            "JOB_NAME_IN_USE",
            "Job "
                + name
                + " needs the consumer group "
                + group
                + ", which belongs to another consumer, stream application or job",
            "Give the job another name, or delete the group.");
      }
    }
  }

  /**
   * Creates the job's missing consumer groups, and sets the start offsets of each new delivery (a
   * topic that the job forwards to a web hook or database). If the job itself writes that topic,
   * the delivery begins at the topic's end. Otherwise it begins at the job's start time.
   */
  void create(ConfigurationScope scope, StoredJob job, Predicate<JobDelivery> isNew) {
    for (String group : job.plan().groups(name)) {
      if (directory().find(group).isEmpty()) {
        scope.change(
            ConfigurationEdit.createIfAbsent(
                new GroupConfig(
                    group,
                    true,
                    false,
                    false,
                    true,
                    1,
                    MAX_RETRIES,
                    Map.of(),
                    Map.of(StoredJob.GROUP_SETTING, name),
                    RetryPolicy.LEVELS)));
      }
    }
    for (JobDelivery delivery : job.plan().deliveries()) {
      boolean ownResults = job.plan().topicsWritten().contains(delivery.topic());
      if (isNew.test(delivery)) {
        position(
            delivery,
            queue ->
                ownResults
                    ? broker.offsets().bounds(queue).max()
                    : TopicQueues.startOffset(broker, queue, job.fromMs()));
      }
    }
  }

  private void position(JobDelivery delivery, Function<QueueId, Long> offset) {
    Map<QueueId, Long> offsets =
        new TopicQueues(broker, delivery.topic())
            .list().stream().collect(Collectors.toMap(queue -> queue, offset));
    if (!offsets.isEmpty()) {
      directory().progress().move(delivery.group(name), offsets);
    }
  }

  void deleteAllExcept(List<String> kept) {
    directory().list().stream()
        .filter(it -> isOwn(it) && !kept.contains(it.name()))
        .forEach(it -> directory().delete(it.name(), true));
  }

  private boolean isOwn(GroupConfig group) {
    return name.equals(group.others().get(StoredJob.GROUP_SETTING))
        || before.filter(it -> it.plan().groups(name).contains(group.name())).isPresent();
  }

  private GroupDirectory directory() {
    return broker.operations().groups();
  }
}
