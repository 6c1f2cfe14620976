package io.escrowmq.streams.internal;

import static java.util.Objects.requireNonNull;

import io.escrowmq.light.internal.MessageValidator;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.CommitRules;
import io.escrowmq.stream.coordinator.InstanceReports;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.StoreDeletion;
import io.escrowmq.stream.coordinator.StreamLimits;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskAssignment;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * An in-memory broker for testing one application. It applies the same rules as a real broker and
 * responds immediately. Not thread-safe.
 */
public final class MemoryBroker implements StreamRequests {

  private final String name;
  private final StoreClock clock;
  private final Map<String, List<Queue>> topics = new HashMap<>();
  private final NavigableMap<byte[], byte[]> state = new TreeMap<>(Arrays::compareUnsigned);
  private final Map<TaskName, TaskRow> tasks = new TreeMap<>();
  private final TaskAssignment assignment = new TaskAssignment(1);
  private final List<Commit.Letter> deadLetters = new ArrayList<>();
  private final Map<String, List<Commit.Output>> results = new HashMap<>();
  private Optional<ApplicationRow> application = Optional.empty();
  private boolean refusesCommit;
  private final InstanceReports progress = new InstanceReports();

  /** Assigns store times, which never decrease, and numbers the messages of each millisecond. */
  private static final class StoreClock {
    private final InstantSource wall;
    private final long servingSinceMs;
    private long storedMs = Long.MIN_VALUE;
    private int sequence;

    private StoreClock(InstantSource wall) {
      this.wall = wall;
      this.servingSinceMs = wall.millis();
    }

    private long millis() {
      return wall.millis();
    }

    private void tick() {
      sequence = nextSequence();
      storedMs = Math.max(storedMs, millis());
    }

    private long frontierMs() {
      return Math.max(storedMs, millis());
    }

    /**
     * Returns the next message's number within its millisecond. Fetch responses include this
     * number, which tells an instance that the response covers the millisecond's messages with
     * lower numbers. Otherwise the instance would wait for the millisecond to end, and a test's
     * clock may never advance.
     */
    private int nextSequence() {
      return millis() > storedMs ? 0 : sequence + 1;
    }
  }

  private static final class Queue {
    private final List<ReadEvents.Event> events = new ArrayList<>();
    private final BitSet compacted = new BitSet();
    private int first;
  }

  public MemoryBroker(String name, InstantSource clock) {
    this.name = name;
    this.clock = new StoreClock(clock);
  }

  public void createTopic(String topic, int queues) {
    topics.computeIfAbsent(topic, it -> Stream.generate(Queue::new).limit(queues).toList());
  }

  /** Appends a message. {@code queue} may be any number; equal numbers select the same queue. */
  public void append(String topic, int queue, String key, long bornMs, byte[] body) {
    append(topic, queue, new ReadEvents.Event(bornMs, 0, 0, key, "", body));
  }

  /** Appends a message with properties or a compressed body. The broker assigns the store time. */
  public void append(String topic, int queue, ReadEvents.Event message) {
    clock.tick();
    queue(topic, queue)
        .events
        .add(
            new ReadEvents.Event(
                message.bornMs(),
                clock.storedMs,
                message.systemFlag(),
                message.key(),
                message.route(),
                message.body(),
                clock.sequence,
                message.properties()));
  }

  private Queue queue(String topic, int number) {
    List<Queue> queues = requireNonNull(topics.get(topic), topic);
    return queues.get(Math.abs(number % queues.size()));
  }

  /** Deletes all messages of a topic, as retention would. */
  public void deleteMessages(String topic) {
    requireNonNull(topics.get(topic), topic).forEach(it -> it.first = it.events.size());
  }

  /**
   * Removes each message whose queue has a later message with the same key, as compaction would.
   */
  public void compact(String topic) {
    for (Queue queue : requireNonNull(topics.get(topic), topic)) {
      Set<String> keys = new HashSet<>();
      for (int i = queue.events.size() - 1; i >= 0; i--) {
        queue.compacted.set(i, !keys.add(TableMessages.keyOf(queue.events.get(i))));
      }
    }
  }

  /** Returns all messages that were sent to a topic, in order. */
  public List<Commit.Output> results(String topic) {
    return results.getOrDefault(topic, List.of());
  }

  public List<Commit.Letter> deadLetters() {
    return deadLetters;
  }

  /** Moves the dead letters to the application's retry topic. */
  public void resendDeadLetters() {
    String retryTopic = "%RETRY%" + application.orElseThrow().name();
    for (Commit.Letter letter : deadLetters) {
      createTopic(retryTopic, 1);
      append(retryTopic, 0, resent(letter));
    }
    deadLetters.clear();
  }

  private ReadEvents.Event resent(Commit.Letter letter) {
    if (!letter.route().isEmpty()) {
      return new ReadEvents.Event(clock.millis(), 0, 0, "", letter.route(), letter.body());
    }
    TaskName source = letter.source();
    ReadEvents.Event failed =
        queue(source.topic(), source.number()).events.get((int) letter.offset());
    String route = failed.route().isEmpty() ? source.topic() : failed.route();
    return new ReadEvents.Event(
        failed.bornMs(),
        0,
        failed.systemFlag(),
        failed.key(),
        route,
        failed.body(),
        0,
        failed.properties());
  }

  public Collection<TaskRow> tasks() {
    return tasks.values();
  }

  /** Returns the state size, computed from the rows themselves. */
  public StateSize size() {
    return new StateSize(
        state.size(),
        state.entrySet().stream().mapToLong(it -> it.getKey().length + it.getValue().length).sum());
  }

  /** Deletes the application's state, positions and results, and keeps its inputs. */
  public void reset() {
    assignment.members().forEach(assignment::leave);
    application.ifPresent(
        row -> row.plan().handOvers().forEach(step -> topics.remove(row.handOverTopic(step))));
    application = Optional.empty();
    state.clear();
    tasks.clear();
    results.clear();
  }

  /** Removes a member, as if its connection had closed. */
  public void disconnect(String member) {
    assignment.leave(member);
  }

  /** Rejects the next commit as fenced, as if another instance had taken over its tasks. */
  public void refuseNextCommit() {
    refusesCommit = true;
  }

  public void resume(boolean skip) {
    tasks.replaceAll((task, row) -> row.stop().isPresent() ? row.resumed(skip) : row);
    assignment.incrementRevision();
  }

  private static <T> CompletionStage<T> answer(Supplier<T> call) {
    return CompletableFuture.supplyAsync(call, Runnable::run);
  }

  @Override
  public CompletionStage<Open.Answer> open(Open request) {
    return answer(() -> {
      request
          .definition()
          .ifPresent(it -> {
            ApplicationRow row = ApplicationRow.opened(request.application(), application, it);
            List<String> known = application.map(ApplicationRow::everyInput).orElse(List.of());
            if (!application.map(ApplicationRow::plan).equals(Optional.of(row.plan()))) {
              progress.planChanged(clock.millis());
            }
            deleteMarkedStores(row);
            application = Optional.of(StoreDeletion.completed(row));
            it.startsMs()
                .forEach((topic, startMs) -> {
                  if (!known.contains(topic) && startMs != Open.Definition.OLDEST_LOCAL) {
                    start(topic, startMs);
                  }
                });
            row.plan()
                .handOvers()
                .forEach(step -> createTopic(row.handOverTopic(step), row.layout().partitions()));
            assignment.incrementRevision();
          });
      return new Open.Answer(
          name,
          application.map(ApplicationRow::layout),
          MessageValidator.MAX_BODY_BYTES,
          StreamLimits.COMMIT_CHANGES,
          Open.StoredSteps.of(application),
          Open.Answer.FORMAT,
          clock.millis());
    });
  }

  private void deleteMarkedStores(ApplicationRow row) {
    for (TaskName task : tasks.keySet().stream().filter(TaskName::isPartition).toList()) {
      for (byte[] prefix : StoreDeletion.prefixes(row, task.number())) {
        List<ReadState.Row> rows =
            page(new ReadState.Range(prefix, new byte[0], Integer.MAX_VALUE)).rows();
        rows.forEach(it -> state.remove(it.key()));
        long bytes = rows.stream().mapToLong(it -> it.key().length + it.value().length).sum();
        tasks.put(
            task, StoreDeletion.afterDeleting(row, rowOf(task), new StateSize(rows.size(), bytes)));
      }
    }
  }

  private void start(String topic, long startMs) {
    for (int i = 0; i < topics.getOrDefault(topic, List.of()).size(); i++) {
      Queue queue = queue(topic, i);
      long position =
          Math.max(
              queue.first, queue.events.stream().filter(it -> it.storedMs() < startMs).count());
      tasks.put(
          new TaskName(topic, i),
          TaskRow.first(new TaskName(topic, i), position, Math.min(startMs, clock.millis())));
    }
  }

  private long firstArrivalMs() {
    return application.orElseThrow().plan().inputs().stream()
        .flatMap(topic -> topics.getOrDefault(topic, List.of()).stream())
        .flatMap(queue -> queue.events.stream().skip(queue.first).limit(1))
        .mapToLong(ReadEvents.Event::storedMs)
        .reduce(clock.millis(), Math::min);
  }

  private void refresh() {
    assignment.update(
        application
            .orElseThrow()
            .tasks(name, topic -> topics.getOrDefault(topic, List.of()).size()),
        clock.millis());
  }

  @Override
  public CompletionStage<Take.Answer> take(Take request) {
    return answer(() -> {
      boolean replaced = request.version() != application.orElseThrow().plan().version();
      List<TaskRow> rows = new ArrayList<>();
      refresh();
      if (replaced || request.wish() == Take.Wish.LEAVE) {
        disconnect(request.member());
      } else if (request.wish() == Take.Wish.SHARE) {
        for (TaskName task : assignment.share(request.member(), Long.MAX_VALUE, () -> true)) {
          TaskRow row = rowOf(task);
          rows.add(request.held().contains(Take.Held.of(row)) ? row : row.takenOver());
          tasks.put(task, rows.get(rows.size() - 1));
        }
      }
      if (!replaced && request.wish() != Take.Wish.LEAVE) {
        progress.memberSeen(clock.millis());
      }
      return new Take.Answer(
          assignment.revision(),
          replaced,
          rows,
          replaced && progress.isAbandoned(assignment, clock.millis()));
    });
  }

  private TaskRow rowOf(TaskName task) {
    TaskRow row = tasks.get(task);
    return row != null
        ? row
        : TaskRow.first(
            task,
            task.isPartition() ? 0 : queue(task.topic(), task.number()).first,
            firstArrivalMs());
  }

  @Override
  public CompletionStage<ReadEvents.Answer> events(ReadEvents request) {
    return answer(() -> {
      refresh();
      progress.add(request, assignment, clock.millis());
      List<ReadEvents.Standing> standings = new ArrayList<>();
      for (TaskName task : assignment.tasks()) {
        long end = task.isPartition() ? 0 : queue(task.topic(), task.number()).events.size();
        standings.add(
            new ReadEvents.Standing(
                task, progress.addFrontiers(task, () -> rowOf(task).progress()), end));
      }
      return new ReadEvents.Answer(
          clock.millis(),
          clock.servingSinceMs,
          assignment.revision(),
          request.cursors().stream().map(this::page).toList(),
          standings,
          clock.frontierMs(),
          List.of(),
          clock.nextSequence());
    });
  }

  private ReadEvents.Page page(ReadEvents.Cursor cursor) {
    Queue queue =
        queue(
            cursor.handedOver()
                ? application.orElseThrow().handOverTopic(cursor.name())
                : cursor.name(),
            cursor.queue());
    int end = queue.events.size();
    int from = (int) cursor.from();
    List<ReadEvents.Event> events = new ArrayList<>();
    List<ReadEvents.Gap> gaps = new ArrayList<>();
    while (from >= queue.first && from < end && events.size() < cursor.mostEvents()) {
      int offset = queue.compacted.nextClearBit(from);
      if (offset > from) {
        gaps.add(new ReadEvents.Gap(events.size(), offset - from));
      }
      events.add(queue.events.get(offset));
      from = offset + 1;
    }
    return new ReadEvents.Page(queue.first, end, PackedEvents.of(events), gaps);
  }

  @Override
  public CompletionStage<ReadState.Answer> state(ReadState request) {
    return answer(() ->
        request.isOwned(tasks)
            ? new ReadState.Answer(request.ranges().stream().map(this::page).toList())
            : ReadState.Answer.FENCED);
  }

  private ReadState.Page page(ReadState.Range range) {
    byte[] prefix = range.prefix();
    boolean begins = range.after().length == 0;
    List<ReadState.Row> rows = new ArrayList<>();
    for (Map.Entry<byte[], byte[]> row :
        state.tailMap(begins ? prefix : range.after(), begins).entrySet()) {
      int differs = Arrays.mismatch(row.getKey(), prefix);
      if (differs >= 0 && (range.isOneRow() || differs < prefix.length)) {
        break;
      }
      if (!range.isOneRow() && rows.size() == range.most()) {
        return new ReadState.Page(rows, true);
      }
      rows.add(new ReadState.Row(row.getKey(), row.getValue()));
    }
    return new ReadState.Page(rows, false);
  }

  @Override
  public CompletionStage<Commit.Verdict> commit(Commit request) {
    return answer(() -> {
      CommitRules.check(request, application.orElseThrow(), StreamLimits.COMMIT_CHANGES);
      Commit.Verdict verdict =
          refusesCommit ? Commit.Verdict.FENCED : CommitRules.verdictFor(request, tasks);
      refusesCommit = false;
      if (verdict == Commit.Verdict.APPLIED) {
        request.tasks().forEach(this::apply);
        request.outputs().forEach(this::store);
        deadLetters.addAll(request.letters());
      }
      return verdict;
    });
  }

  private void apply(Commit.Task task) {
    tasks.put(
        task.row().name(),
        task.row().withSize(rowOf(task.row().name()).size().plus(task.growth())));
    for (Commit.Change change : task.changes()) {
      if (change.deletes()) {
        state.remove(change.key());
      } else {
        state.put(change.key(), change.value());
      }
    }
  }

  private void store(Commit.Output output) {
    String topic =
        output.handedOver()
            ? application.orElseThrow().handOverTopic(output.name())
            : output.name();
    if (!output.handedOver()) {
      results.computeIfAbsent(topic, it -> new ArrayList<>()).add(output);
    }
    if (topics.containsKey(topic)) {
      append(
          topic,
          output.queue(),
          new ReadEvents.Event(
              output.timeMs(), 0, 0, output.key(), "", output.body(), 0, output.properties()));
    }
  }
}
