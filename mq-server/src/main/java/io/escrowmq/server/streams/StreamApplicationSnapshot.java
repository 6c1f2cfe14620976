package io.escrowmq.server.streams;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.jobs.TopicQueues;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.streams.StreamApplication;
import io.escrowmq.spi.protocol.streams.StreamApplication.Backlog;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.stream.coordinator.LateEvents;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A snapshot of the tasks, the state and the lag that a stream application has on one broker. */
public final class StreamApplicationSnapshot {
  /**
   * The age of the oldest pending event above which an application counts as behind. Consumer
   * groups use the same threshold.
   */
  private static final long BEHIND_AFTER_MS = Duration.ofMinutes(1).toMillis();

  private final BrokerServices broker;
  private final StreamApplication application;
  private final long nowMs;

  private StreamApplicationSnapshot(
      BrokerServices broker, StreamApplication application, long nowMs) {
    this.broker = broker;
    this.application = application;
    this.nowMs = nowMs;
  }

  /** Returns a snapshot of every application on the broker, sorted by name. Blocks. */
  public static List<StreamApplicationSnapshot> all(BrokerServices broker, long nowMs) {
    return broker.operations().streamAdmin().list().stream()
        .map(it -> new StreamApplicationSnapshot(broker, it, nowMs))
        .toList();
  }

  /**
   * Returns a snapshot of one application, or empty if the broker does not know the application.
   * Blocks.
   */
  public static Optional<StreamApplicationSnapshot> of(
      BrokerServices broker, String name, long nowMs) {
    return broker
        .operations()
        .streamAdmin()
        .find(name)
        .map(it -> new StreamApplicationSnapshot(broker, it, nowMs));
  }

  /** Returns the application's name, which is also the name of its consumer group. */
  public String name() {
    return application.name();
  }

  /** Returns the application's state and metrics on this broker. */
  public StreamSummary summary() {
    Layout layout = application.row().layout();
    StateSize size = application.size();
    Long lagMs =
        application.backlogs().values().stream()
            .map(it -> ageMs(it.oldestMs()))
            .max(Long::compare)
            .orElse(null);
    long parked = parkedTasks().size();
    return new StreamSummary(
        application.name(),
        state(parked, lagMs),
        application.instances(),
        parked,
        application.backlogs().values().stream().mapToLong(Backlog::events).sum(),
        lagMs,
        StreamSummary.watermarkAgeMs(
            application.tasks().stream()
                .map(StreamApplication.Task::row)
                .filter(it -> !it.name().isPartition())
                .map(it ->
                    new StreamSummary.Clock(
                        application.backlogs().containsKey(it.name())
                            || !application.stall().isEmpty(),
                        watermarkAgeMs(it)))
                .toList()),
        count(TaskRow.Counts::events),
        count(TaskRow.Counts::late),
        count(TaskRow.Counts::failed),
        size.rows(),
        size.bytes(),
        List.of(brokerName()),
        // The homes are the brokers that store the application's partitions. A home that does not
        // know the application indicates an interrupted reset. The same is normal while the first
        // instance is still registering, so the homes are reported only once the layout is
        // complete.
        layout.complete() ? layout.homes() : List.of());
  }

  private StreamState state(long parked, @Nullable Long lagMs) {
    if (application.row().resetting()) {
      return StreamState.HALF_RESET;
    }
    if (parked > 0) {
      return StreamState.PARKED;
    }
    if (!application.refusal().isEmpty()) {
      return StreamState.REFUSED;
    }
    if (application.instances().isEmpty()) {
      return lagMs == null ? StreamState.STOPPED : StreamState.NO_INSTANCE;
    }
    return runningState(lagMs);
  }

  private StreamState runningState(@Nullable Long lagMs) {
    if (!application.stall().isEmpty()) {
      return StreamState.STALLED;
    }
    return isBehind(lagMs) ? StreamState.BEHIND : StreamState.RUNNING;
  }

  private static boolean isBehind(@Nullable Long lagMs) {
    return lagMs != null && lagMs > BEHIND_AFTER_MS;
  }

  /** Counts the recent messages in the application's topic for late events. Blocks. */
  public long lateEventsOfLast(Duration period) {
    String topic = LateEvents.topicOf(name());
    return application.row().plan().outputs().contains(topic) && count(TaskRow.Counts::late) > 0
        ? new TopicQueues(broker, topic).messagesSince(nowMs - period.toMillis())
        : 0;
  }

  private long count(ToLongFunction<TaskRow.Counts> counter) {
    return application.tasks().stream().map(it -> it.row().counts()).mapToLong(counter).sum();
  }

  /** Returns the parked tasks with their causes, sorted by task name. */
  public Map<TaskName, StreamTask.Parked> parkedTasks() {
    Map<TaskName, StreamTask.Parked> parkedByName = new TreeMap<>();
    for (StreamApplication.Task task : application.tasks()) {
      task.row().stop().ifPresent(it -> parkedByName.put(task.row().name(), parked(it)));
    }
    return parkedByName;
  }

  private static StreamTask.Parked parked(TaskRow.Stop it) {
    return new StreamTask.Parked(
        it.step(), it.origin(), it.cause(), Instant.ofEpochMilli(it.atMs()));
  }

  /** Whether this broker stores the task's state. */
  public boolean has(String task) {
    return application.tasks().stream().anyMatch(it -> it.row().name().toString().equals(task));
  }

  /**
   * Returns the size of the application's state on this broker, the limits, and any rejected commit
   * or stalled watermark.
   */
  public StreamDetails.BrokerUsage usage() {
    StateSize size = application.size();
    return new StreamDetails.BrokerUsage(
        brokerName(),
        size.rows(),
        application.limits().stateRows(),
        size.bytes(),
        application.limits().stateBytes(),
        application.refusal().isEmpty() ? null : OwnCommand.in(application.refusal()),
        application.stall().isEmpty() ? null : application.stall());
  }

  /**
   * Returns the application's steps and tasks. A task whose state is on another broker is included
   * if this broker holds events that wait for that task.
   */
  public StreamDetails details() {
    Map<TaskName, StreamTask> tasks = new TreeMap<>();
    application
        .tasks()
        .forEach(
            it -> tasks.put(it.row().name(), task(it.row().name(), brokerName(), progress(it))));
    Layout layout = application.row().layout();
    for (TaskName name : application.backlogs().keySet()) {
      tasks.computeIfAbsent(name, _ -> task(name, layout.homeOf(name.number()), null));
    }
    Plan plan = application.row().plan();
    Set<String> read = tasks.keySet().stream().map(TaskName::topic).collect(Collectors.toSet());
    return new StreamDetails(
        summary(),
        plan.inputs(),
        plan.inputs().stream().filter(it -> !read.contains(it) && !TopicNames.isRetry(it)).toList(),
        plan.outputs(),
        plan.description(),
        plan.drawing(),
        List.of(usage()),
        List.copyOf(tasks.values()),
        List.of());
  }

  private StreamTask task(TaskName name, String home, StreamTask.@Nullable Progress progress) {
    Optional<Backlog> backlog = Optional.ofNullable(application.backlogs().get(name));
    return new StreamTask(
        name.toString(),
        home,
        backlog.map(Backlog::events).orElse(0L),
        backlog.map(it -> ageMs(it.oldestMs())).orElse(null),
        progress);
  }

  private StreamTask.Progress progress(StreamApplication.Task task) {
    TaskRow row = task.row();
    return new StreamTask.Progress(
        task.owner().isEmpty() ? null : task.owner(),
        row.progress().lowestWatermarkMs().map(Instant::ofEpochMilli).orElse(null),
        watermarkAgeMs(row),
        row.counts().events(),
        row.counts().late(),
        row.counts().failed(),
        row.size().rows(),
        row.size().bytes(),
        row.stop().map(StreamApplicationSnapshot::parked).orElse(null));
  }

  private @Nullable Long watermarkAgeMs(TaskRow row) {
    return row.progress().lowestWatermarkMs().map(this::ageMs).orElse(null);
  }

  private long ageMs(long sinceMs) {
    return Math.max(0, nowMs - sinceMs);
  }

  private String brokerName() {
    return broker.identity().name();
  }
}
