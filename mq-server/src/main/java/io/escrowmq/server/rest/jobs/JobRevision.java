package io.escrowmq.server.rest.jobs;

import io.escrowmq.job.protocol.PlannedChange;
import io.escrowmq.job.protocol.PlannerResponse;
import io.escrowmq.server.jobs.TopicQueues;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.jobs.JobControl;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.JobPlan;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.messages.EpochTimes;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.QueueId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Computes the next version of an SQL job from the stored job and a requested change, checks that
 * the two are compatible, and describes the effect. Writes nothing.
 *
 * @param broker the broker without permission checks
 */
record JobRevision(BrokerServices broker, Optional<StoredJob> before, JobChange change) {
  private static final String OLDEST = "oldest";
  private static final String FROM_HINT =
      "Omit --from to continue at the job's positions, or add --reset to delete its state and start again.";
  private static final String RESET_HINT =
      "To delete the job's state and positions and start again, apply with --reset; results are then produced again. To keep the state of the other steps, write the changed query to a new output; the query then counts from the next message.";

  /**
   * Returns the stored job if the new version keeps its state and offsets; empty for a new job or a
   * reset.
   */
  Optional<StoredJob> continued() {
    return before.filter(_ -> !change.resets());
  }

  /** Returns the job as it is after the change. */
  StoredJob next(String name, String owner, JobPlan compiled, AgreedJobVersion agreed, long nowMs) {
    JobPlan plan =
        compiled.withDeliveries(
            compiled.deliveries().stream()
                .map(it ->
                    continuedDelivery(compiled, it)
                        .map(old -> it.withEpoch(old.epoch()).withDeclarations(old.declarations()))
                        .orElse(it.withEpoch(nowMs)))
                .toList());
    String script = ScriptText.normalize(change.script());
    boolean same =
        continued()
            .filter(it ->
                it.script().equals(script) && it.owner().equals(owner) && it.plan().equals(plan))
            .isPresent();
    long version =
        Math.max(agreed.number(), before.map(StoredJob::version).orElse(0L) + (same ? 0 : 1));
    String from =
        Optional.ofNullable(change.from()).map(String::strip).orElseGet(this::defaultFrom);
    return new StoredJob(
        name,
        version,
        script,
        owner,
        nowMs,
        from,
        continued().map(StoredJob::fromMs).orElseGet(() -> startMs(from, nowMs)),
        agreed.applyTo(plan),
        former(broker.streams().inputs(name), JobPlan::inputs),
        former(broker.streams().outputs(name), JobPlan::outputs),
        JobControl.ACTIVE);
  }

  /**
   * Returns the starting point for a request without {@code from}. Rejects the reset of a job that
   * did not begin at the oldest message, because the caller could mean either the original starting
   * point or the oldest message.
   */
  private String defaultFrom() {
    String from = before.map(StoredJob::from).orElse(OLDEST);
    if (change.resets() && !from.equalsIgnoreCase(OLDEST)) {
      throw ApiException.invalid(
          "The reset needs a starting point, because the job began from " + from,
          "Add --from with oldest, now or a time. The job first read from "
              + Instant.ofEpochMilli(before.orElseThrow().fromMs())
              + ".");
    }
    return from;
  }

  /**
   * Returns the stored delivery with the same table and topic, whose offsets and deduplication
   * epoch the new delivery keeps; empty if the delivery starts anew. A reset restarts deliveries,
   * except those of topics that the job itself writes: the job appends its recomputed results there
   * as new messages.
   */
  Optional<JobDelivery> continuedDelivery(JobPlan plan, JobDelivery delivery) {
    return (plan.topicsWritten().contains(delivery.topic()) ? before : continued())
        .stream()
            .flatMap(it -> it.plan().deliveries().stream())
            .filter(it -> isSameDelivery(it, delivery))
            .findFirst();
  }

  private static boolean isSameDelivery(JobDelivery one, JobDelivery other) {
    return one.table().equals(other.table()) && one.topic().equals(other.topic());
  }

  private static boolean hasDelivery(StoredJob job, JobDelivery delivery) {
    return job.plan().deliveries().stream().anyMatch(it -> isSameDelivery(it, delivery));
  }

  private Stream<JobDelivery> storedDeliveries() {
    return before.stream().flatMap(it -> it.plan().deliveries().stream());
  }

  /**
   * Returns the input or output topics of the job's earlier versions; none after a reset. The
   * result has the topics that the job's stream application has registered, and those of the stored
   * plan, which may not be registered yet.
   */
  private List<String> former(List<String> ofApplication, Function<JobPlan, List<String>> topics) {
    return continued().stream()
        .flatMap(job -> Stream.concat(ofApplication.stream(), topics.apply(job.plan()).stream()))
        .distinct()
        .toList();
  }

  private static long startMs(String from, long nowMs) {
    long startMs =
        switch (from.toLowerCase(Locale.ROOT)) {
          case OLDEST -> 0;
          case "now" -> nowMs;
          default -> EpochTimes.parseQueryMs("from", from, nowMs);
        };
    if (startMs > nowMs) {
      throw ApiException.invalid(
          "'from' is in the future: " + from, "Use oldest, now or a time in the past.");
    }
    return startMs;
  }

  /** Throws if the new version cannot continue with the stored state and positions. */
  void checkCompatible(StoredJob job, PlannedChange planned) {
    List<String> differences =
        continued().map(old -> differences(old, job, planned)).orElse(List.of());
    if (!differences.isEmpty()) {
      throw ApiException.conflict(
          "JOB_STATE_INCOMPATIBLE",
          "The change does not fit the state of job "
              + job.name()
              + ": "
              + String.join("; ", differences),
          differences.size() == 1
                  && continued().filter(old -> !old.from().equalsIgnoreCase(job.from())).isPresent()
              ? FROM_HINT
              : RESET_HINT);
    }
    List<String> gaps = new ConsumedInput(this, job).gaps(planned);
    if (!gaps.isEmpty() && !change.allowsPartial()) {
      throw ApiException.conflict(
          "JOB_STATE_INCOMPATIBLE",
          "The change needs input that job "
              + job.name()
              + " has already consumed: "
              + String.join("; ", gaps),
          "To accept results without that input, apply with --allow-partial. To compute all results again from the retained messages, apply with --reset.");
    }
  }

  /**
   * Returns the new steps that would find the state of a removed step with the same name. That
   * state is deleted only when a version without the step starts.
   */
  List<String> stepsWithRemovedState(StoredJob job) {
    return continued().stream()
        .flatMap(old -> broker.operations().streamAdmin().find(old.name()).stream())
        .flatMap(it -> it.row().plan().steps().stream())
        .map(it -> it.name())
        .filter(job.plan().stateSignatures()::containsKey)
        .filter(it -> stores(continued()).noneMatch(it::equals))
        .toList();
  }

  private static List<String> differences(StoredJob old, StoredJob job, PlannedChange planned) {
    List<String> differences = new ArrayList<>();
    if (!old.from().equalsIgnoreCase(job.from())) {
      differences.add("the job began from " + old.from() + ", not from " + job.from());
    }
    if (!old.plan().inputs().isEmpty()
        && Collections.disjoint(old.plan().inputs(), job.plan().inputs())) {
      differences.add("the queries no longer read any of " + old.plan().inputs());
    }
    differences.addAll(planned.conflicts());
    return differences;
  }

  JobChangeResult describe(StoredJob job, PlannerResponse.Compiled compiled) {
    Set<String> stores = job.plan().stateSignatures().keySet();
    List<String> kept = stores(continued()).filter(stores::contains).toList();
    boolean changed =
        before.filter(it -> it.version() == job.version() && !it.control().paused()).isEmpty();
    return new JobChangeResult(
        job.name(),
        job.version(),
        !change.previews(),
        changed,
        kept,
        stores.stream().filter(it -> !kept.contains(it)).toList(),
        Stream.concat(
                stores(before).filter(it -> !kept.contains(it)),
                storedDeliveries()
                    .filter(it -> !hasDelivery(job, it))
                    .map(it -> "delivery of " + it.table()))
            .toList(),
        compiled.unboundedState(),
        waiting(job),
        unfinished(job),
        Stream.of(
                compiled.warnings(),
                warnings(job),
                new ConsumedInput(this, job).warnings(compiled.change()))
            .flatMap(List::stream)
            .map(OwnCommand::in)
            .toList(),
        job.plan().deliveryEpochs(),
        JobVersions.of(before));
  }

  /** Returns the number of unfinished messages that the change to this job loses. */
  long unfinished(StoredJob job) {
    return before
        .map(old ->
            new JobLoss(broker, old)
                .of(job.plan().groups(job.name()), (it, queue) -> skipsTo(job, it, queue)))
        .orElse(0L);
  }

  private long skipsTo(StoredJob job, JobDelivery stored, QueueId queue) {
    if (!hasDelivery(job, stored)) {
      return Long.MAX_VALUE;
    }
    return continuedDelivery(job.plan(), stored).isPresent()
        ? 0
        : TopicQueues.startOffset(broker, queue, job.fromMs());
  }

  private static Stream<String> stores(Optional<StoredJob> job) {
    return job.stream().flatMap(it -> it.plan().stateSignatures().keySet().stream());
  }

  private List<String> warnings(StoredJob job) {
    List<String> warnings = new ArrayList<>();
    for (String topic : job.plan().topicsRead()) {
      if (broker.topics().route(topic).isEmpty() && !job.plan().topicsWritten().contains(topic)) {
        warnings.add(
            "topic " + topic + " does not exist; the job waits until the topic is created");
      }
    }
    before.ifPresent(old -> {
      if (change.resets()) {
        warnings.add(
            "the reset makes the job read from "
                + job.from()
                + ": results of messages that it reads again are produced and delivered again");
      }
      if (old.control().stopped()) {
        warnings.add("the job stays stopped; start it with './mq sql start " + job.name() + "'");
      }
      if (!old.owner().equals(job.owner())) {
        warnings.add("the owner changes from '" + old.owner() + "' to '" + job.owner() + "'");
      }
      old.plan().groups(job.name()).stream()
          .filter(it -> !job.plan().groups(job.name()).contains(it))
          .forEach(it ->
              warnings.add(
                  "consumer group " + it + " is deleted with its positions and dead letters"));
    });
    warnings.addAll(backlogWarnings(job));
    return warnings;
  }

  private List<String> backlogWarnings(StoredJob job) {
    List<String> warnings = new ArrayList<>();
    for (JobDelivery delivery : storedDeliveries().filter(it -> hasBacklog(job, it)).toList()) {
      String backlog =
          "table " + delivery.table() + " has undelivered messages in topic " + delivery.topic();
      if (!hasDelivery(job, delivery)) {
        warnings.add(backlog + ", and this change ends its delivery");
      } else if (change.resets() && continuedDelivery(job.plan(), delivery).isPresent()) {
        warnings.add(backlog + ", which are delivered in addition to the results after the reset");
      }
    }
    return warnings;
  }

  private boolean hasBacklog(StoredJob job, JobDelivery delivery) {
    return unread(delivery.topic(), positions(delivery.group(job.name())), _ -> 0) > 0;
  }

  private long waiting(StoredJob job) {
    Map<QueueId, Long> positions = new HashMap<>();
    continued()
        .ifPresent(old ->
            old.plan().groups(job.name()).forEach(group -> positions.putAll(positions(group))));
    return job.plan().topicsRead().stream()
        .filter(topic -> !job.plan().outputs().contains(topic))
        .mapToLong(topic ->
            unread(topic, positions, it -> TopicQueues.startOffset(broker, it, job.fromMs())))
        .sum();
  }

  private Map<QueueId, Long> positions(String group) {
    return broker.operations().groups().progress().of(group);
  }

  /**
   * Counts a topic's unread messages. Each queue is counted from its committed offset, or from
   * {@code startOffset} if it has none.
   */
  private long unread(
      String topic, Map<QueueId, Long> positions, ToLongFunction<QueueId> startOffset) {
    long count = 0;
    for (QueueId queue : new TopicQueues(broker, topic).list()) {
      Long position = positions.get(queue);
      count +=
          broker
              .offsets()
              .bounds(queue)
              .sizeFrom(position == null ? startOffset.applyAsLong(queue) : position);
    }
    return count;
  }
}
