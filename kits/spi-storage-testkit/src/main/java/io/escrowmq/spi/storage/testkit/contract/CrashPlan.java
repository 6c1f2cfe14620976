package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Generates the batches that one thread of the crash test writes. The child JVM writes them, and
 * the parent regenerates them from the same seed. Every append, hold and row carries a unique
 * marker, so that its effect can be identified. The plan releases or discards a hold only once, and
 * only so many batches after creating the hold that the hold must have been acknowledged. Not
 * thread-safe.
 */
final class CrashPlan {

  /** The maximum number of batches that a thread has in flight. */
  static final int MAX_IN_FLIGHT = 8;

  /** The environment variable with the total size of one thread's large messages. */
  static final String LARGE_BYTES = "ESCROWMQ_LARGE_BYTES";

  static final String TABLE = "crash";
  static final List<QueueId> QUEUES =
      List.of(
          new QueueId("crash-a", 0),
          new QueueId("crash-a", 1),
          new QueueId("crash-b", 0),
          new QueueId("crash-c", 7));

  private static final int AGE = 2 * MAX_IN_FLIGHT;

  private static final int MIN_LARGE_BYTES = 128 << 10;
  private static final int MAX_LARGE_BYTES = 1536 << 10;
  private static final int BATCHES_PER_LARGE_MESSAGE = 20;

  private final Random random;
  private final String name;
  private final long idBase;
  private final Deque<AgedHoldId> undecided = new ArrayDeque<>();
  private final Deque<AgedHoldId> decided = new ArrayDeque<>();
  private int index = -1;
  private int serial;
  private int largeBytesLeft;

  /**
   * Creates a plan that starts at its first batch.
   *
   * @param inherited the ids held by earlier rounds that this thread may decide
   */
  CrashPlan(long seed, int round, int thread, List<HoldId> inherited) {
    this.random = new Random(seed * 1_000_003 + round * 31L + thread);
    this.name = round + "." + thread;
    this.idBase = ((long) round << 40) + ((long) thread << 32);
    inherited.forEach(id -> undecided.add(new AgedHoldId(id, -AGE)));
  }

  /** Adds large messages to the plan if the child's environment asks for them. */
  CrashPlan withEnvironment(Map<String, String> environment) {
    largeBytesLeft = Integer.parseInt(environment.getOrDefault(LARGE_BYTES, "0"));
    return this;
  }

  WriteBatch next() {
    index++;
    if (largeBytesLeft > 0 && random.nextInt(BATCHES_PER_LARGE_MESSAGE) == 0) {
      int padding = Math.min(random.nextInt(MIN_LARGE_BYTES, MAX_LARGE_BYTES), largeBytesLeft);
      largeBytesLeft -= padding;
      return durable(List.of(append(QUEUES.getFirst(), padding)));
    }
    return switch (random.nextInt(10)) {
      case 0, 1 -> durable(appends());
      case 2 -> durable(appendsToOneQueue());
      case 3, 4 -> durable(holds());
      case 5, 6 -> durable(decisions());
      case 7 -> durable(everything());
      case 8 -> new WriteBatch(reschedule(), Optional.of(Durability.WRITTEN));
      default -> durable(lateDecisions());
    };
  }

  static QueueId queueOf(HoldId id) {
    return QUEUES.get(Math.floorMod(Long.hashCode(id.low()), QUEUES.size()));
  }

  static Message messageOf(HoldId id) {
    int padding = Math.floorMod(id.low() * 31, 100);
    return SampleMessages.message(queueOf(id), "h" + id + "|" + "-".repeat(padding * padding / 4));
  }

  /** Returns the marker that identifies a message: its body up to the padding. */
  static String markerOf(Message message) {
    String text = SampleMessages.textOf(message);
    return text.substring(0, text.indexOf('|'));
  }

  private List<Mutation> appends() {
    return Stream.generate(this::append).limit(1 + random.nextInt(4)).toList();
  }

  /** Returns appends that an engine with record batches stores as one record. */
  private List<Mutation> appendsToOneQueue() {
    QueueId queue = QUEUES.get(random.nextInt(QUEUES.size()));
    return Stream.generate(() -> append(queue)).limit(2 + random.nextInt(6)).toList();
  }

  private List<Mutation> holds() {
    return Stream.generate(this::hold).limit(1 + random.nextInt(3)).toList();
  }

  private List<Mutation> decisions() {
    List<Mutation> mutations = new ArrayList<>();
    int size = 1 + random.nextInt(3);
    while (mutations.size() < size && hasOld(undecided)) {
      mutations.add(decision());
    }
    return mutations.isEmpty() ? holds() : mutations;
  }

  private List<Mutation> everything() {
    List<Mutation> mutations = new ArrayList<>();
    mutations.add(append());
    mutations.add(hold());
    mutations.add(new Mutation.Put(TABLE, Bytes.utf8("row " + marker()), Bytes.utf8("x")));
    while (mutations.size() < 6 && hasOld(undecided)) {
      HoldId id = undecided.getFirst().id();
      mutations.add(0, new Mutation.RequireHeld(id));
      mutations.add(decision());
    }
    mutations.add(append());
    return mutations;
  }

  private List<Mutation> reschedule() {
    if (!hasOld(undecided)) {
      return appends();
    }
    HoldId id = undecided.getFirst().id();
    Bytes attributes = Bytes.utf8("rescheduled " + marker());
    return List.of(new Mutation.Reschedule(id, HoldKind.DELAY, random.nextInt(1_000), attributes));
  }

  private List<Mutation> lateDecisions() {
    List<Mutation> mutations = new ArrayList<>();
    mutations.add(append());
    for (AgedHoldId candidate : decided) {
      if (isOld(candidate) && mutations.size() < 3) {
        HoldId id = candidate.id();
        mutations.add(random.nextBoolean() ? new Mutation.Release(id) : new Mutation.Discard(id));
      }
    }
    return mutations;
  }

  private Mutation append() {
    return append(QUEUES.get(random.nextInt(QUEUES.size())));
  }

  private Mutation append(QueueId queue) {
    int padding = random.nextInt(30) == 0 ? random.nextInt(40_000) : random.nextInt(200);
    return append(queue, padding);
  }

  private Mutation append(QueueId queue, int padding) {
    String text = "a" + marker() + "|" + "+".repeat(padding);
    return StorageContract.appendOf(queue, text);
  }

  private Mutation hold() {
    HoldId id = new HoldId(random.nextLong(), idBase + serial++);
    undecided.add(new AgedHoldId(id, index));
    Bytes attributes = Bytes.utf8("held " + marker());
    HoldKind kind = random.nextBoolean() ? HoldKind.TRANSACTION : HoldKind.DELAY;
    return new Mutation.Hold(
        id, queueOf(id), messageOf(id), kind, random.nextInt(1_000), attributes);
  }

  private Mutation decision() {
    HoldId id = undecided.removeFirst().id();
    decided.addFirst(new AgedHoldId(id, index));
    if (decided.size() > 50) {
      decided.removeLast();
    }
    return random.nextInt(3) == 0 ? new Mutation.Discard(id) : new Mutation.Release(id);
  }

  private boolean hasOld(Deque<AgedHoldId> ids) {
    return !ids.isEmpty() && isOld(ids.getFirst());
  }

  private boolean isOld(AgedHoldId id) {
    return id.since() <= index - AGE;
  }

  private String marker() {
    return name + "." + index + "." + serial++;
  }

  private WriteBatch durable(List<Mutation> mutations) {
    return new WriteBatch(mutations, Optional.empty(), random.nextBoolean());
  }

  private record AgedHoldId(HoldId id, int since) {}
}
