package io.escrowmq.server.jobs;

import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.job.protocol.WorkerReport.DeliveryReport;
import io.escrowmq.job.protocol.WorkerReport.JobReport;
import io.escrowmq.server.jobs.JobStatus.DeliveryStatus;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.jobs.JobControl;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.streams.StreamApplication;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.stream.coordinator.TaskRow;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Derives the status of an SQL job from three sources: the stored job, the stream application that
 * runs its queries, and the last report of the worker process.
 *
 * @param showError withholds a text that may quote bodies which the caller does not see
 */
record JobInspector(
    BrokerServices broker,
    DestinationRegistry destinations,
    StoredJob job,
    UnaryOperator<String> showError) {

  private record Diagnosis(JobState state, @Nullable String error) {}

  JobStatus status(Optional<JobReport> report, String workerError) {
    Optional<StreamApplication> application = broker.operations().streamAdmin().find(job.name());
    List<DeliveryStatus> deliveries =
        job.plan().deliveries().stream()
            .map(delivery ->
                delivery(
                    delivery,
                    report
                        .map(it -> it.deliveries().get(delivery.table()))
                        .orElse(DeliveryReport.NONE)))
            .toList();
    Diagnosis diagnosis =
        fromControl()
            .or(() ->
                ownerError()
                    .or(() ->
                        Optional.of(report.map(JobReport::error).map(showError).orElse(workerError))
                            .filter(it -> !it.isEmpty()))
                    .map(it -> new Diagnosis(JobState.RETRYING, it)))
            .or(() -> application.flatMap(this::fromParkedTask))
            .orElseGet(() ->
                new Diagnosis(
                    deliveries.stream().anyMatch(it -> it.error() != null)
                        ? JobState.RETRYING
                        : report.filter(JobReport::started).isPresent()
                            ? JobState.RUNNING
                            : JobState.STARTING,
                    null));
    List<TaskRow.Counts> counts =
        application.stream()
            .flatMap(it -> it.tasks().stream())
            .map(it -> it.row().counts())
            .toList();
    return new JobStatus(
        job.name(),
        diagnosis.state(),
        diagnosis.error() == null ? null : OwnCommand.in(diagnosis.error()),
        job.version(),
        job.owner(),
        Instant.ofEpochMilli(job.appliedAtMs()),
        job.from(),
        job.script(),
        job.plan().inputs(),
        job.plan().outputs(),
        application.map(JobInspector::lag).orElseGet(this::lagBeforeFirstStart),
        counts.stream().mapToLong(TaskRow.Counts::failed).sum(),
        counts.stream().mapToLong(TaskRow.Counts::late).sum(),
        application.stream()
            .flatMap(it -> it.tasks().stream())
            .mapToLong(it -> it.row().unmatched())
            .sum(),
        job.plan().groups(job.name()).stream()
            .mapToLong(group -> TopicQueues.deadLettersOf(broker, group))
            .sum(),
        missingTopics(),
        report.map(JobReport::defects).orElse(List.of()),
        deliveries);
  }

  private static long lag(StreamApplication application) {
    return application.backlogs().values().stream()
        .mapToLong(StreamApplication.Backlog::events)
        .sum();
  }

  private long lagBeforeFirstStart() {
    return job.plan().inputs().stream()
        .mapToLong(topic -> new TopicQueues(broker, topic).messagesSince(job.fromMs()))
        .sum();
  }

  private List<String> missingTopics() {
    return job.plan().topicsRead().stream()
        .filter(
            it -> broker.topics().route(it).isEmpty() && !job.plan().topicsWritten().contains(it))
        .toList();
  }

  private Optional<Diagnosis> fromControl() {
    JobControl control = job.control();
    if (control.paused()) {
      return Optional.of(new Diagnosis(JobState.HALF_APPLIED, JobStatus.HALF_APPLIED_ERROR));
    }
    if (!control.failure().isEmpty()) {
      return Optional.of(
          new Diagnosis(
              JobState.FAILED,
              control.failure()
                  + ". Apply a corrected script, or run './mq sql start "
                  + job.name()
                  + "'"));
    }
    return control.stopped()
        ? Optional.of(new Diagnosis(JobState.STOPPED, null))
        : Optional.empty();
  }

  private Optional<String> ownerError() {
    if (!broker.authority().enforced() || broker.authority().principal(job.login()).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        job.owner().isEmpty()
            ? "the job was applied without authentication and has no owner; apply the script again"
            : "the owner "
                + job.owner()
                + " is deleted or disabled; enable the user, or apply the script as another user");
  }

  private Optional<Diagnosis> fromParkedTask(StreamApplication application) {
    return application.tasks().stream()
        .flatMap(task -> task.row().stop().stream())
        .findFirst()
        .map(stop -> new Diagnosis(JobState.PARKED, describe(stop)));
  }

  private String describe(TaskRow.Stop stop) {
    if (stop.isAtRewind()) {
      return "a task is parked at %s: %s. To reset a job, apply its script with --reset"
          .formatted(stop.origin(), stop.cause());
    }
    if (stop.isAtGap()) {
      return "a task is parked at %s: %s. To continue without the missing messages, an operator can run './mq streams resume %s --skip'. A longer retention of the topic prevents this loss"
          .formatted(stop.origin(), stop.cause(), job.name());
    }
    return "a task is parked at %s: %s. Apply a corrected script, or one with SET 'on-error' = 'dead-letter'. An operator can skip the message with './mq streams resume %s --skip'"
        .formatted(showError.apply(stop.origin()), showError.apply(stop.cause()), job.name());
  }

  private DeliveryStatus delivery(JobDelivery delivery, DeliveryReport report) {
    String group = delivery.group(job.name());
    long lag =
        broker
            .operations()
            .groups()
            .progress()
            .places(group, Set.of(delivery.topic()))
            .values()
            .stream()
            .mapToLong(GroupProgress.Place::behind)
            .sum();
    Optional<String> loss = loss(delivery);
    String error =
        destinations
            .refusal(job.owner(), delivery)
            .or(() -> loss)
            .orElse(showError.apply(report.error()));
    boolean outage = !report.error().isEmpty() && !report.blocked() && loss.isEmpty();
    return new DeliveryStatus(
        delivery.table(),
        delivery.topic(),
        delivery.destination(),
        group,
        lag,
        error.isEmpty() ? null : error,
        outage ? Instant.ofEpochMilli(report.errorSinceMs()) : null,
        report.lastRejection().isEmpty() ? null : showError.apply(report.lastRejection()));
  }

  /**
   * Describes the undelivered messages that retention has deleted. The broker stops a delivery at
   * such a gap.
   */
  private Optional<String> loss(JobDelivery delivery) {
    String group = delivery.group(job.name());
    Map<QueueId, Long> offsets = broker.operations().groups().progress().of(group);
    Map<Integer, Long> lost = new TreeMap<>();
    for (QueueId queue : new TopicQueues(broker, delivery.topic()).list()) {
      lost.put(
          queue.queue(),
          broker.offsets().bounds(queue).min() - offsets.getOrDefault(queue, Long.MAX_VALUE));
    }
    lost.values().removeIf(it -> it <= 0);
    if (lost.isEmpty()
        || broker
            .topics()
            .configured(delivery.topic())
            .filter(TopicAttributes::isCompacted)
            .isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        OwnCommand.in(
            "retention has deleted %s undelivered messages in the queues %s of %s. To continue without these messages, reset each of the queues: './mq group reset %s %s --earliest --queue %s'"
                .formatted(
                    lost.values().stream().mapToLong(it -> it).sum(),
                    lost.keySet(),
                    broker.identity().name(),
                    group,
                    delivery.topic(),
                    Collections.min(lost.keySet()))));
  }
}
