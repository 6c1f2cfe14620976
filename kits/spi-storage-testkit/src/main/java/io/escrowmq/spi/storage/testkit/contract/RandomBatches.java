package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Ownership;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Generates random batches over a small set of queues, ids and rows, so that mutations often
 * collide. Not thread-safe.
 */
final class RandomBatches {

  static final List<QueueId> QUEUES =
      List.of(
          new QueueId("alpha", 0),
          new QueueId("alpha", 1),
          new QueueId("beta", 0),
          new QueueId("x".repeat(200), 2),
          new QueueId("%RETRY%gamma", 0),
          new QueueId("restored", 0),
          new QueueId("restored", 1));

  /**
   * The number of queues at the start of {@code QUEUES} that receive normal writes. The other
   * queues receive only restored messages.
   */
  private static final int LIVE_QUEUES = 5;

  static final List<String> TABLES = List.of("t", "t-2");
  static final List<String> KEYS = List.of("k0", "k1", "k2", "k3", "k4");
  static final String SCOPE = "model";
  static final int IDS = 40;

  private static final int ROWS = 12;

  private final Random random;
  private long serial;

  RandomBatches(Random random) {
    this.random = random;
  }

  /** Returns the next batch, which is usually small and sometimes has a precondition. */
  PlannedBatch next() {
    int size = random.nextInt(10) == 0 ? 1 + random.nextInt(40) : 1 + random.nextInt(4);
    List<Mutation> mutations = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      mutations.add(change());
    }
    if (random.nextInt(8) == 0) {
      // An engine with record batches stores these appends as one record.
      QueueId queue = queue();
      for (int i = 2 + random.nextInt(8); i > 0; i--) {
        mutations.add(new Mutation.Append(queue, message(queue)));
      }
    }
    if (random.nextInt(4) == 0) {
      mutations.add(random.nextInt(mutations.size() + 1), precondition());
    }
    return new PlannedBatch(mutations);
  }

  HoldId id() {
    return idOf(random.nextInt(IDS));
  }

  /**
   * Returns the n-th id. Both 64-bit halves of the id vary with n, and the order of the ids differs
   * from the order of their numbers.
   */
  static HoldId idOf(int number) {
    return new HoldId(number % 7 - 3, number * 0x9E3779B97F4A7C15L);
  }

  private Mutation change() {
    return switch (random.nextInt(22)) {
      case 0, 1, 2, 3, 4 -> {
        QueueId queue = queue();
        yield new Mutation.Append(queue, message(queue));
      }
      case 5, 6, 7, 8, 9 -> {
        QueueId queue = queue();
        yield new Mutation.Hold(id(), queue, message(queue), kind(), wakeAtMs(), attributes());
      }
      case 10, 11, 12 -> new Mutation.Release(id());
      case 13 -> new Mutation.Discard(id());
      case 14, 15 -> new Mutation.Reschedule(id(), kind(), wakeAtMs(), attributes());
      case 16, 17 -> new Mutation.Put(table(), row(), attributes());
      case 18 -> new Mutation.Delete(table(), row());
      case 19, 20 -> restore();
      default ->
          random.nextInt(4) == 0
              ? new Mutation.Trim(queue(), random.nextInt(200))
              : new Mutation.Put(table(), row(), Bytes.utf8("p" + serial++));
    };
  }

  private Mutation restore() {
    QueueId restored = QUEUES.get(random.nextInt(LIVE_QUEUES, QUEUES.size()));
    long pastMs = ManualTimeSource.START_MS - 1_000_000 + serial++;
    return switch (random.nextInt(8)) {
      case 0 -> new Mutation.Restore.Begin(restored, random.nextLong(3L << 32));
      case 1 -> new Mutation.Restore.Begin(queue(), random.nextInt(3));
      case 2, 3 -> {
        QueueId queue = queue();
        HoldEntry entry = new HoldEntry(id(), queue, kind(), pastMs, wakeAtMs(), attributes());
        yield new Mutation.Restore.Held(entry, message(queue));
      }
      case 4 -> {
        HoldStatus.State state =
            random.nextBoolean() ? HoldStatus.State.RELEASED : HoldStatus.State.DISCARDED;
        long offset = state == HoldStatus.State.RELEASED ? random.nextInt(100) : -1;
        yield new Mutation.Restore.Decided(id(), new HoldStatus(state, offset, -1, pastMs));
      }
      default ->
          new Mutation.Restore.Visible(
              restored, message(restored).stamped(random.nextLong(), random.nextLong(), pastMs));
    };
  }

  private Mutation precondition() {
    return switch (random.nextInt(6)) {
      case 0 -> new Mutation.Require(table(), row(), Mutation.Require.ABSENT);
      case 1, 2 -> new Mutation.Require(table(), row(), PlannedBatch.CURRENT);
      case 3, 4 -> new Mutation.RequireHeld(id());
      default -> new Mutation.Fence(SCOPE, random.nextInt(3) == 0 ? 999 : PlannedBatch.CURRENT);
    };
  }

  private Message message(QueueId queue) {
    String text = "m" + serial++;
    String keys =
        switch (random.nextInt(3)) {
          case 0 -> "";
          case 1 -> KEYS.get(random.nextInt(KEYS.size()));
          default ->
              KEYS.get(random.nextInt(KEYS.size())) + " " + KEYS.get(random.nextInt(KEYS.size()));
        };
    int padding = random.nextInt(50) == 0 ? random.nextInt(100_000) : random.nextInt(50);
    return SampleMessages.indexed(queue, text + "-".repeat(padding), keys, "u" + text);
  }

  private QueueId queue() {
    return QUEUES.get(random.nextInt(LIVE_QUEUES));
  }

  private HoldKind kind() {
    return HoldKind.ofCode(1 + random.nextInt(HoldKind.values().length));
  }

  private long wakeAtMs() {
    return random.nextInt(8) == 0
        ? Mutation.Hold.NEVER
        : ManualTimeSource.START_MS + random.nextInt(50);
  }

  private Bytes attributes() {
    byte[] bytes = new byte[random.nextInt(20)];
    random.nextBytes(bytes);
    return Bytes.of(bytes);
  }

  private String table() {
    return TABLES.get(random.nextInt(TABLES.size()));
  }

  private Bytes row() {
    return Bytes.utf8("r" + random.nextInt(ROWS));
  }

  /**
   * A batch that is not yet bound to a store. Row versions and epochs differ between engines, so
   * preconditions use the placeholder {@code CURRENT}, which {@code resolve} replaces with each
   * store's own value.
   */
  record PlannedBatch(List<Mutation> mutations) {

    /** A placeholder for the current version or epoch of the store. */
    static final long CURRENT = Long.MAX_VALUE;

    WriteBatch resolve(Storage storage) {
      // Half of the batches allow the engine to defer their sync, which must affect only their
      // latency.
      return new WriteBatch(
          mutations.stream().map(mutation -> resolve(mutation, storage)).toList(),
          Optional.empty(),
          mutations.size() % 2 == 0);
    }

    private static Mutation resolve(Mutation mutation, Storage storage) {
      return switch (mutation) {
        case Mutation.Require require when require.version() == CURRENT ->
            new Mutation.Require(
                require.table(),
                require.key(),
                storage
                    .tables()
                    .get(require.table(), require.key())
                    .map(TableRow::version)
                    .orElse(Mutation.Require.ABSENT));
        case Mutation.Fence fence when fence.epoch() == CURRENT ->
            new Mutation.Fence(
                fence.scope(),
                storage.ownership().current(fence.scope()).map(Ownership.Lease::epoch).orElse(1L));
        default -> mutation;
      };
    }
  }
}
