package io.escrowmq.broker.streams;

import io.escrowmq.broker.runtime.AppendWaiters;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.sending.DelayHistoryTable;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskAssignment;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.tx.DecisionLoop;
import io.escrowmq.tx.DecisionLoop.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Serves the instances of stream applications. Has no thread of its own. Thread-safe. */
public final class StreamEngine implements StreamServices, BrokerFeature.QueueWatcher {
  /**
   * The maximum number of attempts to take over tasks. A former owner has at most one commit in
   * flight, which may be applied between the read and the write.
   */
  private static final int MAX_ATTEMPTS = 5;

  private final BrokerSettings settings;
  private final Storage storage;
  private final TimeSource time;
  private final BrokerAdmissionControl admissionControl;
  private final GroupServices membership;
  private final StreamTables tables;
  private final InputQueues inputQueues;
  private final ApplicationRegistry registry;
  private final DelayHistoryTable delays;
  private final AppendWaiters<WaitingFetch> fetchWaiters;
  private final StreamEventReader events;
  private final StreamCommitter streamCommitter;

  StreamEngine(
      BrokerSettings settings,
      Storage storage,
      TimeSource time,
      BrokerAdmissionControl admissionControl,
      GroupServices membership,
      StreamTables tables,
      InputQueues inputQueues,
      ApplicationRegistry registry,
      DelayHistoryTable delays,
      AppendWaiters<WaitingFetch> fetchWaiters,
      StreamEventReader events,
      StreamCommitter streamCommitter) {
    this.settings = settings;
    this.storage = storage;
    this.time = time;
    this.admissionControl = admissionControl;
    this.membership = membership;
    this.tables = tables;
    this.inputQueues = inputQueues;
    this.registry = registry;
    this.delays = delays;
    this.fetchWaiters = fetchWaiters;
    this.events = events;
    this.streamCommitter = streamCommitter;
  }

  /**
   * Throws if the group belongs to a stream application. The offsets of such a group only mirror
   * the tasks' positions, and must not be changed.
   */
  public void requireNotStreamGroup(String group) {
    if (registry.find(group).isPresent()) {
      throw BrokerExceptions.illegalOperation(
          "group "
              + group
              + " is a stream application; its offsets are part of its state and cannot be"
              + " changed separately",
          "To reset both positions and state: ./mq streams reset " + group);
    }
  }

  /** Whether the group is a stream application that has the topic as an input. */
  public boolean reads(String group, String topic) {
    return registry.find(group).filter(it -> it.row().plan().inputs().contains(topic)).isPresent();
  }

  /** Wakes the requests that wait for messages in the queue. Does not block. */
  @Override
  public void appended(QueueId queue) {
    fetchWaiters.appended(queue);
  }

  @Override
  public Set<QueueId> watchedQueues() {
    return fetchWaiters.requests().flatMap(it -> it.queues().stream()).collect(Collectors.toSet());
  }

  @Override
  public void onTopicDeleted(String topic) {
    delays.delete(topic);
  }

  /** Wakes all waiting requests. */
  @Override
  public void close() {
    fetchWaiters.wake(_ -> true);
  }

  /** Runs a service call and translates its failures. */
  static <T> T serve(Supplier<T> call) {
    return BrokerExceptions.translate(() -> {
      try {
        return call.get();
      } catch (StreamRejectedException e) {
        throw new BrokerException(ErrorCode.ILLEGAL_OPERATION, "" + e.getMessage(), e.remedy(), e);
      }
    });
  }

  @Override
  public List<String> inputs(String application) {
    return registry.find(application).map(it -> it.row().everyInput()).orElse(List.of());
  }

  @Override
  public List<String> outputs(String application) {
    return registry.find(application).map(it -> it.row().plan().outputs()).orElse(List.of());
  }

  @Override
  public boolean ownsLateTopic(String application) {
    return registry.lateTopics().isOwnedBy(application);
  }

  @Override
  public Open.Answer open(Open request) {
    return serve(() -> {
      admissionControl.checkOpen();
      request.definition().ifPresent(it -> registry.define(request.application(), it));
      Optional<ApplicationRow> row =
          registry.find(request.application()).map(ApplicationState::row);
      row.ifPresent(ApplicationRow::requireUsable);
      return new Open.Answer(
          settings.name(),
          row.map(ApplicationRow::layout),
          settings.limits().maxMessageBytes(),
          streamCommitter.maxChanges(),
          Open.StoredSteps.of(row),
          Open.Answer.FORMAT,
          time.nowMs());
    });
  }

  @Override
  public ReadEvents.Answer events(ReadEvents request) {
    return serve(() -> events.read(registry.require(request.application(), request.id()), request));
  }

  @Override
  public ReadState.Answer state(ReadState request) {
    return serve(() -> {
      ApplicationState application = registry.require(request.application(), request.id());
      ReadState.Answer answer =
          new StateReader(storage.tables(), application.name()).answer(request);
      List<TaskName> names = request.owned().stream().map(Take.Held::name).toList();
      return names.isEmpty() || request.isOwned(tables.tasks(application.name(), names).rows())
          ? answer
          : ReadState.Answer.FENCED;
    });
  }

  @Override
  public Commit.Verdict commit(Commit request, ClientConnection from) {
    ApplicationState application = registry.require(request.application(), request.id());
    try {
      return serve(() -> {
        // An operator may have deleted the topic while the application was running.
        registry.ensureLateTopic(application.row());
        return streamCommitter.apply(application, request, from.remoteAddress());
      });
    } catch (BrokerException e) {
      if (e.code().kind() == ErrorCode.Kind.USER) {
        application.refused(e.describe(), time.steadyMs());
      }
      throw e;
    }
  }

  @Override
  public Take.Answer take(Take request, ClientConnection from) {
    return serve(() -> {
      ApplicationState application = registry.require(request.application(), request.id());
      long before = application.withAssignment(TaskAssignment::revision);
      Take.Answer answer = take(application, request, from);
      if (answer.revision() != before) {
        // An input topic may have been created since the application's start.
        registry.storeStartOffsets(application);
        fetchWaiters.wake(fetch -> fetch.application().equals(application.name()));
      }
      return answer;
    });
  }

  private Take.Answer take(ApplicationState application, Take request, ClientConnection from) {
    boolean replaced = request.version() != application.version();
    if (!replaced) {
      application.progress.memberSeen(time.steadyMs());
    }
    if (replaced || request.wish() == Take.Wish.LEAVE) {
      application.assign(it -> it.leave(request.member()));
      membership.unregister(from, request.member(), "", application.name());
      registry.expireMembers(application);
      return application.withAssignment(it ->
          new Take.Answer(
              it.revision(),
              replaced,
              List.of(),
              replaced && application.progress.isAbandoned(it, time.steadyMs())));
    }
    boolean _ = membership.heartbeat(from, heartbeat(application, request.member()));
    long untilMs = time.steadyMs() + request.leaseMs();
    if (request.wish() == Take.Wish.STAY) {
      application.assign(it -> it.renewLease(request.member(), untilMs, from::isOpen));
      return new Take.Answer(
          application.withAssignment(TaskAssignment::revision), false, List.of());
    }
    application.changeLock.lock();
    try {
      application.row().requireUsable();
      long _ = registry.refresh(application);
      Map.Entry<List<TaskName>, Long> share =
          application.withAssignment(
              it -> Map.entry(it.share(request.member(), untilMs, from::isOpen), it.revision()));
      if (request.version() != application.version()) {
        // The topology was replaced since the first check, perhaps before this revision. The
        // instance gets no tasks, because the state stores of its topology may have been deleted.
        return new Take.Answer(share.getValue(), true, List.of());
      }
      return new Take.Answer(
          share.getValue(),
          false,
          acquireTasks(application, share.getKey(), Set.copyOf(request.held())));
    } finally {
      application.changeLock.unlock();
    }
  }

  /** Builds the heartbeat that lists an instance among the members of its consumer group. */
  private static Heartbeat heartbeat(ApplicationState application, String member) {
    Set<Subscription> inputs =
        application.row().plan().inputs().stream()
            .map(topic -> new Subscription(topic, Subscription.TAG, Subscription.ALL, 0))
            .collect(Collectors.toSet());
    Heartbeat.Consumer consumer =
        new Heartbeat.Consumer(
            application.name(),
            Heartbeat.ConsumeType.ACTIVELY,
            Heartbeat.MessageModel.CLUSTERING,
            Heartbeat.ConsumeFrom.FIRST_OFFSET,
            inputs);
    return new Heartbeat(member, Set.of(), List.of(consumer));
  }

  /**
   * Returns the rows of the tasks that are assigned to a member. A task gets a new epoch, which
   * fences its former owner, unless the member already runs the task at its stored epoch and
   * commit.
   */
  private List<TaskRow> acquireTasks(
      ApplicationState application, List<TaskName> names, Set<Take.Held> held) {
    return DecisionLoop.runBlocking(
        batch -> StoreWrites.atomic(storage, batch),
        () -> tables.tasks(application.name(), names),
        (stored, _) -> takeOver(application, names, held, stored));
  }

  private Step<List<TaskRow>> takeOver(
      ApplicationState application,
      List<TaskName> names,
      Set<Take.Held> held,
      StreamTables.TaskRows stored) {
    List<TaskRow> rows = new ArrayList<>();
    List<Mutation> changes = new ArrayList<>();
    long activeMs =
        stored.rows().keySet().containsAll(names)
            ? 0
            : inputQueues.firstArrivalMs(application.row());
    for (TaskName name : names) {
      TaskRow row =
          Optional.ofNullable(stored.rows().get(name))
              .orElseGet(() -> initialRow(application, name, activeMs));
      boolean earlierOwner = application.hasEarlierOwner(row);
      if (earlierOwner || !held.contains(Take.Held.of(row))) {
        // The time exceeds the epochs that lost writes may have assigned.
        row =
            earlierOwner ? row.withEpoch(Math.max(row.epoch() + 1, time.nowMs())) : row.takenOver();
        changes.addAll(stored.replacing(application.name(), row));
      }
      rows.add(row);
    }
    Supplier<Step<List<TaskRow>>> owned =
        () -> {
          rows.forEach(application::stored);
          return new Step.Complete<>(rows);
        };
    return changes.isEmpty()
        ? owned.get()
        : new Step.Write<>(
            new WriteBatch(changes, Optional.empty()),
            receipt ->
                receipt.applied()
                    ? owned.get()
                    : new Step.Retry<>(MAX_ATTEMPTS, StreamEngine::busy));
  }

  @SuppressWarnings("TypeParameterUnusedInFormals") // never returns
  static <T> T busy() {
    throw new BrokerException(
        ErrorCode.OVERLOADED,
        "the former owner of a task is still committing",
        "Retry the request.");
  }

  private TaskRow initialRow(ApplicationState application, TaskName name, long activeMs) {
    if (application.task(name).isPresent()) {
      throw new StreamRejectedException(
          "the row of task %s of application %s is missing from the store"
              .formatted(name, application.name()),
          "Restore the store from a backup, or reset the application: ./mq streams reset "
              + application.name());
    }
    long position =
        name.isPartition()
            ? 0
            : storage.log().bounds(new QueueId(name.topic(), name.number())).min();
    return TaskRow.first(name, position, activeMs);
  }

  /** Reads the names of the applications in a shard's tables. Blocks. */
  public static List<String> applicationsIn(Tables shard) {
    return TableScan.all(shard, StreamTables.APPLICATIONS).stream()
        .map(row -> row.key().asUtf8())
        .toList();
  }
}
