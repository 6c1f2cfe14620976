package io.escrowmq.broker.streams;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.LateEvents;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.TaskAssignment;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/** The stream applications of a broker, all cached in memory. Thread-safe. */
final class ApplicationRegistry {
  /**
   * An application's assignment revision starts at the current time multiplied by this factor, so
   * that revisions keep increasing across restarts. The factor is an upper bound on the membership
   * changes per millisecond.
   */
  private static final int REVISIONS_PER_MS = 1_000;

  private final BrokerSettings settings;
  private final Storage storage;
  private final TimeSource time;
  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topics;
  private final GroupCursors offsets;
  private final ReadChecks checks;
  private final MessageAdmission admission;
  private final GroupServices membership;
  private final StreamTables tables;
  private final InputQueues inputQueues;
  private final StoredAuditLog audit;
  private final Map<String, ApplicationState> known = new ConcurrentSkipListMap<>();

  /** Loads the applications. Blocks. */
  ApplicationRegistry(
      BrokerSettings settings,
      Storage storage,
      TimeSource time,
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      GroupCursors offsets,
      ReadChecks checks,
      MessageAdmission admission,
      GroupServices membership,
      StreamTables tables,
      InputQueues inputQueues,
      StoredAuditLog audit) {
    this.settings = settings;
    this.storage = storage;
    this.time = time;
    this.admissionControl = admissionControl;
    this.topics = topics;
    this.offsets = offsets;
    this.checks = checks;
    this.admission = admission;
    this.membership = membership;
    this.tables = tables;
    this.inputQueues = inputQueues;
    this.audit = audit;
    for (ApplicationRow row : tables.applications()) {
      ApplicationState application = add(row);
      tables.tasks(row.name()).forEach(application::loaded);
      application.openingEnds.load(repartitionQueues(row), storage.log());
    }
  }

  private ApplicationState add(ApplicationRow row) {
    ApplicationState application = new ApplicationState(row, time.nowMs() * REVISIONS_PER_MS);
    application.progress.planChanged(time.steadyMs());
    known.put(row.name(), application);
    return application;
  }

  Optional<ApplicationState> find(String name) {
    return Optional.ofNullable(known.get(name));
  }

  /** Returns all applications in name order. */
  List<ApplicationState> all() {
    return List.copyOf(known.values());
  }

  /**
   * Returns the application that an instance refers to. Rejects the request if the broker is not
   * serving or the application was reset.
   */
  ApplicationState require(String name, String id) {
    admissionControl.checkOpen();
    ApplicationState application = known.get(name);
    if (application == null
        || application.row().resetting()
        || !application.row().layout().id().equals(id)) {
      throw new BrokerException(
          ErrorCode.GROUP_NOT_FOUND,
          ("broker %s does not know this instance's version of application %s: the"
                  + " application was reset")
              .formatted(settings.name(), name),
          "Restart the instance.");
    }
    return application;
  }

  /** Updates the application's tasks and members, and returns the assignment revision. */
  long refresh(ApplicationState application) {
    List<TaskName> tasks =
        application
            .row()
            .tasks(
                settings.name(),
                topic -> topics.configured(topic).map(TopicConfig::readQueues).orElse(0));
    long steadyMs = time.steadyMs();
    return application.withAssignment(it -> {
      it.update(tasks, steadyMs);
      return it.revision();
    });
  }

  /** Removes the members whose lease has expired or whose connection has closed. */
  void expireMembers(ApplicationState application) {
    long steadyMs = time.steadyMs();
    application.assign(it -> it.update(it.tasks(), steadyMs));
  }

  /** Stores the definition of the application that an instance runs. Blocks. */
  synchronized void define(String name, Open.Definition definition) {
    checkNotNamedAfterJob(name, definition.plan());
    Optional<ApplicationState> before = find(name);
    before.ifPresent(this::deleteMarkedStores);
    ApplicationRow row = ApplicationRow.opened(name, before.map(ApplicationState::row), definition);
    if (before.isEmpty()) {
      checkNew(name);
    }
    List<TaskRow> started = startedTasks(before, row, definition);
    prepare(row);
    if (before.isEmpty() || !before.get().row().equals(row)) {
      WriteBatch.Builder batch = WriteBatch.builder().add(StreamTables.put(row));
      started.forEach(it -> batch.add(StreamTables.put(name, it)));
      StoreWrites.thenFinish(
          () ->
              StoreWrites.atomic(
                  storage,
                  batch.build(),
                  () -> {
                    before.ifPresentOrElse(
                        it -> it.planStored(row, time.steadyMs()), () -> add(row));
                    find(name).ifPresent(it -> started.forEach(it::stored));
                  }),
          () -> before.ifPresent(it -> it.deleteObsoleteOffsets(offsets)));
      before.ifPresent(this::deleteMarkedStores);
    }
    find(name).ifPresent(this::storeStartOffsets);
  }

  /**
   * Gives the application's group an offset in each topic in which it has none, because retention
   * keeps unread events only for a group with offsets. Blocks.
   */
  void storeStartOffsets(ApplicationState application) {
    ApplicationRow row = application.row();
    for (String topic : row.plan().inputs()) {
      Map<QueueId, Long> starts = new HashMap<>();
      for (QueueId queue : inputQueues.of(topic)) {
        long position =
            application
                .task(new TaskName(topic, queue.queue()))
                .map(it -> it.progress().position(TaskRow.SOURCE))
                .orElse(0L);
        starts.put(queue, Math.max(position, inputQueues.bounds(queue).min()));
      }
      offsets.initialize(row.name(), topic, starts);
    }
    for (String step : row.plan().handOvers()) {
      QueueId first = new QueueId(row.handOverTopic(step), 0);
      offsets.initialize(row.name(), first.topic(), Map.of(first, inputQueues.bounds(first).min()));
    }
  }

  private void deleteMarkedStores(ApplicationState application) {
    new StateStoreDeleter(tables, application).run();
  }

  /**
   * Returns the initial task rows for the newly added input topics that have a start time. An input
   * that is read from its oldest message needs no row.
   */
  private List<TaskRow> startedTasks(
      Optional<ApplicationState> before, ApplicationRow row, Open.Definition definition) {
    List<String> read = before.map(it -> it.row().everyInput()).orElse(List.of());
    List<TaskRow> started = new ArrayList<>();
    for (String topic : row.plan().inputs()) {
      Long startMs = definition.startsMs().get(topic);
      if (startMs != null && !read.contains(topic)) {
        started.addAll(
            startMs == Open.Definition.OLDEST_LOCAL
                ? inputQueues.startingAtLocal(topic, row)
                : inputQueues.startingAt(topic, startMs));
      }
    }
    if (!started.isEmpty()) {
      // This call rejects an application with more input queues than allowed, whose task rows might
      // not fit into one batch.
      List<TaskName> _ = row.tasks(settings.name(), topic -> inputQueues.of(topic).size());
    }
    return started;
  }

  /**
   * Rejects an application that has the name of an SQL job but is not that job, so that the
   * application cannot change the job's state.
   */
  private void checkNotNamedAfterJob(String name, Plan plan) {
    GroupConfig group = checks.groups().stored(name);
    if (group != null
        && group.others().containsKey(StoredJob.GROUP_SETTING)
        && !plan.description().contains("Version: " + StoredJob.LOGIN_PREFIX)) {
      throw new StreamRejectedException(
          "the name " + name + " belongs to an SQL job",
          "Give the application another name, or delete the job.");
    }
  }

  private void checkNew(String name) {
    int limit = settings.streams().applications();
    if (known.size() >= limit) {
      throw new StreamRejectedException(
          "this broker has " + limit + " stream applications, which is its limit",
          "Reset one that is no longer needed, or raise escrowmq.streams.max-applications.");
    }
    if (!membership.members(name).isEmpty() || !offsets.all(name).isEmpty()) {
      throw new StreamRejectedException(
          "the consumer group "
              + name
              + " is in use; a stream application needs the consumer group of the same name"
              + " for itself",
          "Give the application another name, or delete the group with its offsets.");
    }
  }

  /** Rejects topics that the plan may not use, and creates the missing group and output topics. */
  private void prepare(ApplicationRow row) {
    Plan plan = row.plan();
    for (String topic : Stream.concat(plan.inputs().stream(), plan.outputs().stream()).toList()) {
      TopicNames.checkTopic(topic);
      boolean ownRetries =
          topic.equals(TopicNames.retryOf(row.name())) && !plan.outputs().contains(topic);
      if (MessageOrigin.isRetryOrDeadLetter(topic) && !ownRetries) {
        throw new StreamRejectedException(
            "a stream can neither read nor write the retry or dead-letter topic " + topic,
            "Use an application topic.");
      }
    }
    String lateTopic = LateEvents.topicOf(row.name());
    for (String topic : plan.outputs()) {
      if (!topic.equals(lateTopic) || topics.onAnyShard(topic).isPresent()) {
        admission.checkTakesPlainMessages(topics.requireOpenForSend(topic));
      }
    }
    checks.ensure(row.name());
    ensureLateTopic(row);
    for (String topic : plan.outputs()) {
      if (topics.find(topic) == null) {
        topics.awaitCreation(topics.createForSend(topic, "", 0));
      }
    }
  }

  /** Creates the topic for late events, if the plan writes that topic. Blocks. */
  void ensureLateTopic(ApplicationRow row) {
    if (row.plan().outputs().contains(LateEvents.topicOf(row.name()))) {
      lateTopics().ensure(row.name());
    }
  }

  LateTopics lateTopics() {
    return new LateTopics(topics, settings.topics().queues());
  }

  /** Deletes an application. No instance can start during the reset. Blocks. */
  synchronized void reset(ApplicationState application) {
    application.changeLock.lock();
    try {
      long _ = refresh(application);
      List<String> members = application.withAssignment(TaskAssignment::members);
      if (!members.isEmpty()) {
        throw new StreamRejectedException(
            "application %s is still running: %s"
                .formatted(application.name(), String.join(", ", members)),
            "Stop its instances first.");
      }
      markResetting(application);
    } finally {
      application.changeLock.unlock();
    }
    deleteData(application.row());
  }

  private void markResetting(ApplicationState application) {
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
    audit.writeWithRecord(
        StreamTables.put(row),
        "streams.reset",
        row.name(),
        before,
        Map.of(),
        () -> application.stored(row));
  }

  /**
   * Deletes all data of an application. The task rows go first, because a commit that is still in
   * flight cannot be applied without its task row.
   */
  private void deleteData(ApplicationRow row) {
    tables.deleteAll(StreamTables.TASKS, row.name());
    tables.deleteAll(StreamTables.STATE, row.name());
    offsets.delete(row.name());
    List<Mutation> rest = new ArrayList<>();
    for (QueueId queue : repartitionQueues(row)) {
      QueueBounds bounds = storage.log().bounds(queue);
      if (bounds.size() > 0) {
        rest.add(new Mutation.Trim(queue, bounds.max()));
      }
    }
    // Empty the retry topic too. The inputs will be read again, so the resent dead letters in the
    // retry topic would be counted twice.
    QueueId retries = new QueueId(TopicNames.retryOf(row.name()), 0);
    rest.add(new Mutation.Trim(retries, storage.log().bounds(retries).max()));
    rest.add(new Mutation.Delete(StreamTables.APPLICATIONS, Bytes.utf8(row.name())));
    StoreWrites.inChunks(storage, rest, () -> known.remove(row.name()));
  }

  /** Returns the repartition queues of the current and the retired steps. */
  private static List<QueueId> repartitionQueues(ApplicationRow row) {
    List<QueueId> queues = new ArrayList<>();
    for (Plan.Step step : row.everyStep()) {
      for (int partition = 0;
          step.handsOver() && partition < row.layout().partitions();
          partition++) {
        queues.add(new QueueId(row.handOverTopic(step.name()), partition));
      }
    }
    return queues;
  }
}
