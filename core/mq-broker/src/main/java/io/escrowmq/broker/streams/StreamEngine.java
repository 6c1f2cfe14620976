package io.escrowmq.broker.streams;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.pop.ReadSide;
import io.escrowmq.broker.runtime.ClockWatch;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.broker.runtime.Inlet;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.Topics;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.Assignment;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamLimits;
import io.escrowmq.stream.coordinator.StreamRefusal;
import io.escrowmq.stream.coordinator.Take;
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

/**
 * Serves the instances of stream applications. Has no thread of its own. Thread-safe.
 */
public final class StreamEngine implements StreamServices {
  /**
   * A former owner has at most one commit in flight, which may be applied between the read and the write.
   */
  private static final int TRIES = 5;

  private final World world;
  private final Applications applications;
  private final Arrivals arrivals = new Arrivals();
  private final EventReads events;
  private final Commits commits;

  /**
   * The broker components that streams use.
   */
  public record World(
      ReadSide side,
      Inlet inlet,
      MessageAdmission admission,
      GroupServices groups,
      Encoder encoder,
      Ids ids,
      StoredAuditLog audit,
      BrokerSettings settings,
      ClockWatch clock) {
    StreamTables tables() {
      return new StreamTables(side.storage());
    }

    Topics topics() {
      return side.checks().topics();
    }

    String broker() {
      return settings.name();
    }

    int mostChanges() {
      return side.storage().capabilities().contains(Capability.LARGE_BATCHES)
          ? StreamLimits.LARGE_COMMIT_CHANGES
          : StreamLimits.COMMIT_CHANGES;
    }

    long nowMs() {
      return side.time().nowMs();
    }

    long steadyMs() {
      return side.time().steadyMs();
    }
  }

  /**
   * Loads the applications. Blocks.
   */
  public StreamEngine(World world) {
    this.world = world;
    this.applications = new Applications(world);
    this.events = new EventReads(world, applications, arrivals);
    this.commits = new Commits(world);
  }

  /**
   * Returns the admin service for stream applications.
   */
  public StreamDesk desk() {
    return new StoredStreamDesk(world, applications, arrivals);
  }

  /**
   * Rejects changes to the offsets of a group that only mirrors the positions of a stream application.
   */
  public void requireOrdinaryGroup(String group) {
    if (applications.find(group).isPresent()) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "group " + group + " is a stream application, whose positions belong to its state",
          "To reset both positions and state: ./mq streams reset " + group);
    }
  }

  /**
   * Whether the group is a stream application that has the topic as an input.
   */
  public boolean reads(String group, String topic) {
    return applications
        .find(group)
        .filter(it -> it.row().plan().inputs().contains(topic))
        .isPresent();
  }

  /**
   * Wakes the requests that wait for messages in the queue. Does not block.
   */
  public void appended(QueueId queue) {
    arrivals.appended(queue);
  }

  public Set<QueueId> waitedFor() {
    return arrivals.waitedFor();
  }

  /**
   * Wakes all waiting requests.
   */
  public void close() {
    arrivals.wakeAll();
  }

  /**
   * Runs a service call and translates its failures.
   */
  static <T> T serve(Supplier<T> call) {
    return Failures.translate(() -> {
      try {
        return call.get();
      } catch (StreamRefusal e) {
        throw new BrokerException(ErrorCode.ILLEGAL_OPERATION, "" + e.getMessage(), e.remedy(), e);
      }
    });
  }

  @Override
  public List<String> inputs(String application) {
    return applications.find(application).map(it -> it.row().everyInput()).orElse(List.of());
  }

  @Override
  public Open.Answer open(Open request) {
    return serve(() -> {
      world.side().gate().checkOpen();
      request.definition().ifPresent(it -> applications.define(request.application(), it));
      Optional<ApplicationRow> row =
          applications.find(request.application()).map(KnownApplication::row);
      row.ifPresent(ApplicationRow::requireUsable);
      return new Open.Answer(
          world.broker(),
          row.map(ApplicationRow::layout),
          world.settings().limits().maxMessageBytes(),
          world.mostChanges());
    });
  }

  @Override
  public ReadEvents.Answer events(ReadEvents request) {
    return serve(
        () -> events.read(applications.require(request.application(), request.id()), request));
  }

  @Override
  public ReadState.Answer state(ReadState request) {
    return serve(() -> {
      KnownApplication application = applications.require(request.application(), request.id());
      ReadState.Answer answer =
          new StateRead(world.side().storage().tables(), application.name()).answer(request);
      List<TaskName> names = request.owned().stream().map(Take.Held::name).toList();
      return names.isEmpty()
              || request.isOwned(world.tables().tasks(application.name(), names).rows())
          ? answer
          : ReadState.Answer.FENCED;
    });
  }

  @Override
  public Commit.Verdict commit(Commit request, ClientConnection from) {
    KnownApplication application = applications.require(request.application(), request.id());
    try {
      return serve(() -> commits.apply(application, request, from.remoteAddress()));
    } catch (BrokerException e) {
      if (e.code().kind() == ErrorCode.Kind.USER) {
        application.refused(e.describe(), world.steadyMs());
      }
      throw e;
    }
  }

  @Override
  public Take.Answer take(Take request, ClientConnection from) {
    return serve(() -> {
      KnownApplication application = applications.require(request.application(), request.id());
      long before = application.assigned(Assignment::revision);
      Take.Answer answer = take(application, request, from);
      if (answer.revision() != before) {
        arrivals.wake(application.name());
      }
      return answer;
    });
  }

  private Take.Answer take(KnownApplication application, Take request, ClientConnection from) {
    boolean replaced = request.version() != application.version();
    if (replaced || request.wish() == Take.Wish.LEAVE) {
      application.assign(it -> it.leave(request.member()));
      world.groups().unregister(from, request.member(), "", application.name());
      return new Take.Answer(application.assigned(Assignment::revision), replaced, List.of());
    }
    boolean _ = world.groups().heartbeat(from, heartbeat(application, request.member()));
    long untilMs = world.steadyMs() + request.leaseMs();
    if (request.wish() == Take.Wish.STAY) {
      application.assign(it -> it.stay(request.member(), untilMs, from::isOpen));
      return new Take.Answer(application.assigned(Assignment::revision), false, List.of());
    }
    application.changing.lock();
    try {
      application.row().requireUsable();
      long _ = applications.refresh(application);
      Map.Entry<List<TaskName>, Long> share =
          application.assigned(
              it -> Map.entry(it.share(request.member(), untilMs, from::isOpen), it.revision()));
      return new Take.Answer(
          share.getValue(), false, own(application, share.getKey(), Set.copyOf(request.held())));
    } finally {
      application.changing.unlock();
    }
  }

  /**
   * Builds the heartbeat that lists an instance among the members of its consumer group.
   */
  private static Heartbeat heartbeat(KnownApplication application, String member) {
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
   * Assigns a new epoch to each task that the member does not already hold in exactly its stored state.
   */
  private List<TaskRow> own(
      KnownApplication application, List<TaskName> names, Set<Take.Held> held) {
    return DecisionLoop.runBlocking(
        batch -> Failures.await(world.side().storage().write(batch)),
        () -> world.tables().tasks(application.name(), names),
        (stored, _) -> takeOver(application, names, held, stored));
  }

  private Step<List<TaskRow>> takeOver(
      KnownApplication application,
      List<TaskName> names,
      Set<Take.Held> held,
      StreamTables.TaskRows stored) {
    List<TaskRow> rows = new ArrayList<>();
    List<Mutation> changes = new ArrayList<>();
    for (TaskName name : names) {
      TaskRow row =
          Optional.ofNullable(stored.rows().get(name)).orElseGet(() -> first(application, name));
      if (!held.contains(Take.Held.of(row))) {
        row = row.takenOver();
        changes.addAll(stored.replacing(application.name(), row));
      }
      rows.add(row);
    }
    Supplier<Step<List<TaskRow>>> owned =
        () -> {
          rows.forEach(application::stored);
          return new Step.Answer<>(rows);
        };
    return changes.isEmpty()
        ? owned.get()
        : new Step.Write<>(
            new WriteBatch(changes, Optional.empty()),
            receipt ->
                receipt.applied() ? owned.get() : new Step.Again<>(TRIES, StreamEngine::busy));
  }

  private static List<TaskRow> busy() {
    throw new BrokerException(
        ErrorCode.OVERLOADED, "the former owner of a task is still committing", "Retry the request.");
  }

  private TaskRow first(KnownApplication application, TaskName name) {
    if (application.task(name).isPresent()) {
      throw new StreamRefusal(
          "the row of task %s of application %s is missing from the store"
              .formatted(name, application.name()),
          "Restore the store from a backup, or reset the application: ./mq streams reset "
              + application.name());
    }
    long position =
        name.isPartition()
            ? 0
            : world.side().log().bounds(new QueueId(name.topic(), name.number())).min();
    return TaskRow.first(name, position, world.nowMs());
  }
}
