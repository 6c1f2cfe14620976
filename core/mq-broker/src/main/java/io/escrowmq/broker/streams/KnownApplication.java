package io.escrowmq.broker.streams;

import io.escrowmq.broker.offsets.OffsetTable;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.stream.coordinator.ApplicationRow;
import io.escrowmq.stream.coordinator.Assignment;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What a broker has in memory of one application. Its rows of tasks may be older than the store's:
 * they tell how far a task is at least, and never decide about a commit. Thread-safe.
 */
final class KnownApplication {
  /** An instance whose commit is refused tries again sooner than this. */
  private static final long REFUSAL_TOLD_MS = 10_000;

  /** Held while its own row is written, or tasks change their owner. May be held during I/O. */
  final ReentrantLock changing = new ReentrantLock();

  /** True once a commit has misreported the size of a row: from then on all are looked up. */
  volatile boolean distrusted;

  private final Assignment assignment;
  private final Map<TaskName, TaskRow> rows = new ConcurrentHashMap<>();
  private final Map<QueueId, Long> shown = new ConcurrentHashMap<>();
  private volatile ApplicationRow row;
  private volatile long version;
  private volatile Refusal refusal = new Refusal("", 0);

  private record Refusal(String why, long steadyMs) {}

  KnownApplication(ApplicationRow row, long firstRevision) {
    this.assignment = new Assignment(firstRevision);
    this.row = row;
    this.version = row.plan().version();
  }

  ApplicationRow row() {
    return row;
  }

  String name() {
    return row.name();
  }

  /** Of its plan. */
  long version() {
    return version;
  }

  void stored(ApplicationRow next) {
    row = next;
    version = next.plan().version();
    assign(Assignment::touch);
  }

  void stored(TaskRow task) {
    rows.merge(task.name(), task, (known, told) -> isBefore(told, known) ? known : told);
  }

  private static boolean isBefore(TaskRow one, TaskRow other) {
    return one.epoch() < other.epoch()
        || (one.epoch() == other.epoch() && one.commit() < other.commit());
  }

  Optional<TaskRow> task(TaskName name) {
    return Optional.ofNullable(rows.get(name));
  }

  void refused(String why, long steadyMs) {
    refusal = new Refusal(why, steadyMs);
  }

  /** Why a commit was refused lately, whatever became of other instances' commits; else empty. */
  String refusal(long steadyMs) {
    Refusal last = refusal;
    return steadyMs - last.steadyMs() < REFUSAL_TOLD_MS ? last.why() : "";
  }

  StateSize size() {
    return rows.values().stream().map(TaskRow::size).reduce(StateSize.NONE, StateSize::plus);
  }

  /** Asks or changes who has which task; must not block. */
  <T> T assigned(Function<Assignment, T> call) {
    synchronized (assignment) {
      return call.apply(assignment);
    }
  }

  void assign(Consumer<Assignment> change) {
    synchronized (assignment) {
      change.accept(assignment);
    }
  }

  /** Tells the consumer group how far a task is, for lag and retention. */
  void show(QueueId queue, long position, OffsetTable offsets) {
    if (position > shown.getOrDefault(queue, 0L)) {
      offsets.commitSoon(name(), queue, shown.merge(queue, position, Math::max));
    }
  }

  /** What it no longer reads is no lag, and not unread. The rows of tasks keep the positions. */
  void showOnlyWhatItReads(OffsetTable offsets) {
    ApplicationRow now = row;
    Set<String> read = new HashSet<>(now.plan().inputs());
    now.plan().handOvers().forEach(step -> read.add(now.handOverTopic(step)));
    Predicate<String> dropped =
        topic ->
            !read.contains(topic)
                && (now.formerInputs().contains(topic) || TopicNames.isOfHandOvers(topic));
    shown.keySet().removeIf(queue -> dropped.test(queue.topic()));
    offsets.forget(name(), dropped);
  }
}
