package io.escrowmq.broker.streams;

import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.runtime.LargeChange;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.Assignment;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.StreamRefusal;
import io.escrowmq.stream.coordinator.TaskName;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/**
 * The stream applications of a broker, all cached in memory. Thread-safe.
 */
final class Applications {
  /**
   * An upper bound on the membership changes of one application per millisecond.
   */
  private static final int REVISIONS_PER_MS = 1_000;

  private final StreamEngine.World world;
  private final Map<String, KnownApplication> known = new ConcurrentSkipListMap<>();

  /**
   * Loads the applications. Blocks.
   */
  Applications(StreamEngine.World world) {
    this.world = world;
    for (ApplicationRow row : world.tables().applications()) {
      world.tables().tasks(row.name()).forEach(add(row)::stored);
    }
  }

  private KnownApplication add(ApplicationRow row) {
    KnownApplication application = new KnownApplication(row, world.nowMs() * REVISIONS_PER_MS);
    known.put(row.name(), application);
    return application;
  }

  Optional<KnownApplication> find(String name) {
    return Optional.ofNullable(known.get(name));
  }

  /**
   * Returns all applications in name order.
   */
  List<KnownApplication> all() {
    return List.copyOf(known.values());
  }

  /**
   * Returns the application that an instance refers to. Rejects the request if the broker is not serving or the application was reset.
   */
  KnownApplication require(String name, String id) {
    world.side().gate().checkOpen();
    KnownApplication application = known.get(name);
    if (application == null
        || application.row().resetting()
        || !application.row().layout().id().equals(id)) {
      throw new BrokerException(
          ErrorCode.GROUP_NOT_FOUND,
          "broker %s does not know this instance's version of application %s: it was reset"
              .formatted(world.broker(), name),
          "Start the instance again.");
    }
    return application;
  }

  /**
   * Updates the application's tasks and members, and returns the assignment revision.
   */
  long refresh(KnownApplication application) {
    List<TaskName> tasks =
        application
            .row()
            .tasks(
                world.broker(),
                topic -> world.topics().configured(topic).map(TopicConfig::readQueues).orElse(0));
    long steadyMs = world.steadyMs();
    return application.assigned(it -> {
      it.update(tasks, steadyMs);
      return it.revision();
    });
  }

  /**
   * Stores the definition of the application that an instance runs. Blocks.
   */
  synchronized void define(String name, Open.Definition wanted) {
    Optional<KnownApplication> before = find(name);
    ApplicationRow row = ApplicationRow.opened(name, before.map(KnownApplication::row), wanted);
    if (before.isEmpty()) {
      checkNew(name);
    }
    prepare(row);
    if (before.isEmpty() || !before.get().row().equals(row)) {
      Failures.await(world.side().storage().write(WriteBatch.of(StreamTables.put(row))));
      before.ifPresentOrElse(it -> it.stored(row), () -> add(row));
      before.ifPresent(it -> it.showOnlyWhatItReads(world.side().offsets()));
    }
  }

  private void checkNew(String name) {
    int most = world.settings().streams().applications();
    if (known.size() >= most) {
      throw new StreamRefusal(
          "this broker has " + most + " stream applications, which is its limit",
          "Reset one that is no longer needed, or raise escrowmq.streams.max-applications.");
    }
    if (!world.groups().members(name).isEmpty() || !world.side().offsets().all(name).isEmpty()) {
      throw new StreamRefusal(
          "the consumer group "
              + name
              + " is in use, and an application needs the group of its name",
          "Give the application another name, or delete the group with its offsets.");
    }
  }

  /**
   * Rejects topics that the plan may not use, and creates the missing group and output topics.
   */
  private void prepare(ApplicationRow row) {
    Plan plan = row.plan();
    for (String topic : Stream.concat(plan.inputs().stream(), plan.outputs().stream()).toList()) {
      TopicNames.checkTopic(topic);
      boolean ownRetries =
          topic.equals(TopicNames.retryOf(row.name())) && !plan.outputs().contains(topic);
      if (MessageOrigin.holdsFailed(topic) && !ownRetries) {
        throw new StreamRefusal(
            "a stream can neither read nor write the retry or dead-letter topic " + topic,
            "Use an application topic.");
      }
    }
    for (String topic : plan.outputs()) {
      world.admission().checkTakesPlainMessages(world.topics().requireOpenForSend(topic));
    }
    world.side().checks().ensure(row.name());
    for (String topic : plan.outputs()) {
      if (world.topics().find(topic) == null) {
        TopicConfig _ = Failures.await(world.topics().createForSend(topic, "", 0));
      }
    }
  }

  /**
   * Deletes an application. No instance can start during the reset. Blocks.
   */
  synchronized void reset(KnownApplication application) {
    application.changing.lock();
    try {
      long _ = refresh(application);
      List<String> members = application.assigned(Assignment::members);
      if (!members.isEmpty()) {
        throw new StreamRefusal(
            "application %s is still running: %s".formatted(application.name(), String.join(", ", members)),
            "Stop its instances first.");
      }
      mark(application);
    } finally {
      application.changing.unlock();
    }
    forget(application.row());
    known.remove(application.name());
  }

  private void mark(KnownApplication application) {
    ApplicationRow row = application.row().beingReset();
    StateSize size = application.size();
    Map<String, ?> before =
        Map.of(
            "inputs",
            String.join(",", row.plan().inputs()),
            "rows",
            size.rows(),
            "bytes",
            size.bytes());
    Mutation record = world.audit().record("streams.reset", row.name(), before, Map.of());
    Failures.await(world.side().storage().write(WriteBatch.of(StreamTables.put(row), record)));
    application.stored(row);
  }

  /**
   * Deletes the tasks first, because an in-flight commit cannot be applied without its task row.
   */
  private void forget(ApplicationRow row) {
    world.tables().empty(StreamTables.TASKS, row.name());
    world.tables().empty(StreamTables.STATE, row.name());
    world.side().offsets().forget(row.name());
    List<Mutation> rest = new ArrayList<>();
    for (Plan.Step step : row.everyStep()) {
      for (int partition = 0;
          step.handsOver() && partition < row.layout().partitions();
          partition++) {
        QueueId queue = new QueueId(row.handOverTopic(step.name()), partition);
        QueueBounds bounds = world.side().log().bounds(queue);
        if (bounds.size() > 0) {
          rest.add(new Mutation.Trim(queue, bounds.max()));
        }
      }
    }
    // The inputs will be read again, so resent dead letters would be counted twice.
    QueueId retries = new QueueId(TopicNames.retryOf(row.name()), 0);
    rest.add(new Mutation.Trim(retries, world.side().log().bounds(retries).max()));
    rest.add(new Mutation.Delete(StreamTables.APPLICATIONS, Bytes.utf8(row.name())));
    LargeChange.write(world.side().storage(), rest);
  }
}
