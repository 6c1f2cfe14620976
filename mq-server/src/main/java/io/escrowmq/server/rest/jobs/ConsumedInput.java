package io.escrowmq.server.rest.jobs;

import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.job.protocol.PlannedChange;
import io.escrowmq.job.protocol.PlannedChange.EmptyStep;
import io.escrowmq.server.jobs.TopicQueues;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.streams.StreamApplication;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Finds the input that a job has consumed on this broker, and that its next version would lack. */
final class ConsumedInput {
  private final JobRevision revision;
  private final BrokerServices broker;
  private final StoredJob job;
  private final Optional<StreamApplication> application;

  ConsumedInput(JobRevision revision, StoredJob job) {
    this.revision = revision;
    this.broker = revision.broker();
    this.job = job;
    this.application = broker.operations().streamAdmin().find(job.name());
  }

  /** Describes the missing input that would make results wrong, and so needs the user's consent. */
  List<String> gaps(PlannedChange planned) {
    if (revision.continued().isEmpty()) {
      return List.of();
    }
    List<String> gaps = new ArrayList<>();
    for (String topic : planned.loadedTopics()) {
      long gone = expiredRows(topic);
      if (gone > 0) {
        gaps.add(
            "a join must read topic %s again, but retention has deleted %s of the messages that the job has read, so rows may be missing until they are sent again"
                .formatted(topic, gone));
      }
    }
    lateSteps(planned)
        .filter(it -> hasResults(it.output()))
        .forEach(it ->
            gaps.add(
                describe(it)
                    + ", but its results would continue or replace the earlier results of "
                    + it.output()));
    for (String aggregate : planned.partialOperands()) {
      gaps.add(
          "a filter or another value depends on the added aggregate "
              + aggregate
              + ", which is NULL in the groups that exist already");
    }
    if (hasWaitingEvents()) {
      gaps.addAll(replacedJoins(planned));
    }
    return gaps;
  }

  List<String> warnings(PlannedChange planned) {
    List<String> warnings = new ArrayList<>(gaps(planned));
    if (revision.change().resets()) {
      job.plan()
          .inputs()
          .forEach(it -> warnings.addAll(resetWarnings(it, planned.loadedTopics().contains(it))));
    } else {
      lateSteps(planned)
          .filter(it -> !hasResults(it.output()))
          .forEach(it -> warnings.add(describe(it)));
      warnings.addAll(replacedJoins(planned));
    }
    planned.versionedTopics().stream()
        .filter(this::isCompacted)
        .forEach(it ->
            warnings.add(
                "topic %s is compacted, so a temporal join that is behind finds no row for an event whose version has been replaced; turn compaction off, or make the compaction lag longer than any backlog"
                    .formatted(it)));
    return warnings.stream().distinct().toList();
  }

  private static List<String> replacedJoins(PlannedChange planned) {
    return planned.replacedJoins().stream()
        .map(it ->
            "events that still wait in the removed join "
                + it
                + " get no result; pause their producers before the change")
        .toList();
  }

  private List<String> resetWarnings(String topic, boolean isTable) {
    List<String> warnings = new ArrayList<>();
    long gone = isTable ? expiredRows(topic) : deleted(topic);
    long skipped =
        isTable
            ? 0
            : consumedBefore(topic, it -> TopicQueues.startOffset(broker, it, job.fromMs())) - gone;
    long compacted =
        isTable
            ? 0
            : new TopicQueues(broker, topic)
                .list().stream().mapToLong(broker.operations().retention()::compactedOffsets).sum();
    String counted =
        " of the " + consumed(topic) + " messages that the job has read from topic " + topic;
    String effect =
        ": the results after the reset lack them, and replace earlier results with the same key";
    if (gone > 0) {
      warnings.add(gone + counted + " are gone, deleted by retention" + effect);
    }
    if (skipped > 0) {
      warnings.add(skipped + counted + " are archived or before the starting point" + effect);
    }
    if (compacted > 0) {
      warnings.add("compaction has deleted " + compacted + " messages of topic " + topic + effect);
    }
    return warnings;
  }

  private Stream<EmptyStep> lateSteps(PlannedChange planned) {
    return planned.emptySteps().stream().filter(it -> consumed(it.input()) > 0);
  }

  /** Whether the job has a position in a topic that its last topology did not read. */
  private boolean isFormerInput(String topic) {
    return application.filter(it -> it.row().formerInputs().contains(topic)).isPresent();
  }

  private String describe(EmptyStep step) {
    return "the new step %s begins empty, without the %smessages that the job has read from topic %s"
        .formatted(
            step.name(),
            isFormerInput(step.input()) ? "" : consumed(step.input()) + " ",
            step.input());
  }

  /**
   * Whether a topic, or a destination to which the topic is delivered, may have earlier results.
   */
  private boolean hasResults(String topic) {
    return job.formerOutputs().contains(topic)
        || new TopicQueues(broker, topic)
            .list().stream().anyMatch(it -> broker.offsets().bounds(it).max() > 0)
        || job.plan().deliveries().stream()
            .anyMatch(it -> it.topic().equals(topic) && hasStoredTarget(it));
  }

  private boolean hasStoredTarget(JobDelivery delivery) {
    return revision.before().stream()
        .flatMap(it -> it.plan().deliveries().stream())
        .anyMatch(it ->
            it.destination().equals(delivery.destination())
                && it.targetTable().equalsIgnoreCase(delivery.targetTable()));
  }

  private boolean hasWaitingEvents() {
    return tasks().anyMatch(it -> it.progress().watermarks().containsKey(TaskRow.PENDING))
        || application.stream()
            .flatMap(it -> it.backlogs().keySet().stream())
            .anyMatch(TaskName::isPartition);
  }

  private boolean isCompacted(String topic) {
    return broker.topics().configured(topic).filter(TopicAttributes::isCompacted).isPresent();
  }

  /** A compacted topic without a limit of its own loses only the rows that newer rows replace. */
  private long expiredRows(String topic) {
    boolean keepsEveryKey =
        broker
            .topics()
            .configured(topic)
            .filter(it ->
                TopicAttributes.isCompacted(it)
                    && !it.attributes().containsKey(TopicAttributes.RETENTION_BYTES)
                    && TopicAttributes.reserveTime(it)
                        .orElse(TopicAttributes.FOREVER)
                        .equals(TopicAttributes.FOREVER))
            .isPresent();
    return keepsEveryKey ? 0 : deleted(topic);
  }

  private long deleted(String topic) {
    return consumedBefore(topic, it -> broker.offsets().bounds(it).min());
  }

  private long consumed(String topic) {
    return consumedBefore(topic, _ -> Long.MAX_VALUE);
  }

  /** Counts the consumed messages of a topic that lie before an offset in each queue. */
  private long consumedBefore(String topic, ToLongFunction<QueueId> offset) {
    if (isFormerInput(topic)) {
      // The topic has no tasks, so all its messages count as consumed.
      return new TopicQueues(broker, topic)
          .list().stream()
              .mapToLong(it -> Math.min(offset.applyAsLong(it), broker.offsets().bounds(it).max()))
              .sum();
    }
    return tasks()
        .filter(it -> it.name().topic().equals(topic))
        .mapToLong(task -> {
          long end = offset.applyAsLong(new QueueId(topic, task.name().number()));
          long later = Math.max(0, task.progress().position(TaskRow.SOURCE) - end);
          // The position of a table that is being read again is below its count of events.
          return Math.clamp(task.counts().events() - later, 0, end);
        })
        .sum();
  }

  private Stream<TaskRow> tasks() {
    return application.stream().flatMap(it -> it.tasks().stream()).map(StreamApplication.Task::row);
  }
}
