package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.PrintStream;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * A client of this member, whether it leads or not: reads rows and changes them by compare-and-set,
 * and has messages held, released, discarded and looked after. All clients of all members use the
 * same register at the same time, and another one after a while. Moments are those of the machine's
 * clock, which all processes share.
 *
 * <pre>
 * R REGISTER BEGAN ENDED STATE            a read
 * B CALL REGISTER BEGAN STATE NEXT        a change of one state into the next one begins
 * E CALL ENDED done|refused|never|STATE   how it ended; STATE: it found that one
 * </pre>
 */
final class RegisterLoad implements Runnable {

  static final String READ = "R";
  static final String BEGINS = "B";
  static final String ENDS = "E";
  static final String DONE = "done";
  static final String REFUSED = "refused";
  static final String NEVER = "never";

  /** How names of rows begin; the others are holds. */
  static final String ROW = "row-";

  /** The first state of every register. */
  static final String NOTHING = HoldStatus.State.UNKNOWN.name();

  private static final long ROW_NANOS = TimeUnit.SECONDS.toNanos(4);
  private static final long HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final QueueId QUEUE = new QueueId("registers", 0);

  private final ShardGroup group;
  private final int client;
  private final Random random;
  private final PrintStream out;
  private final BooleanSupplier over;
  private int count;

  RegisterLoad(ShardGroup group, int client, PrintStream out, BooleanSupplier over) {
    this.group = group;
    this.client = client;
    this.random = new Random(client);
    this.out = out;
    this.over = over;
  }

  @Override
  public void run() {
    while (!over.getAsBoolean()) {
      Optional<Storage> storage = group.member().map(member -> member.store().storage());
      try {
        while (storage.isPresent() && !over.getAsBoolean()) {
          if (random.nextBoolean()) {
            useRow(storage.get());
          } else {
            useHold(storage.get());
          }
          LockSupport.parkNanos(random.nextLong(REST_NANOS));
        }
      } catch (StorageException e) {
        // This member rejects the request, usually because it is not the leader.
      }
      LockSupport.parkNanos(2 * REST_NANOS);
    }
  }

  private void useRow(Storage storage) {
    String register = ROW + System.nanoTime() / ROW_NANOS;
    Bytes key = Bytes.utf8(register);
    long began = System.nanoTime();
    Optional<TableRow> row = storage.tables().get(KillLoad.TABLE, key);
    String state = row.map(now -> now.value().asUtf8()).orElse(NOTHING);
    out.println(String.join(" ", READ, register, "" + began, "" + System.nanoTime(), state));
    if (random.nextInt(3) == 0) {
      LockSupport.parkNanos(
          random.nextLong(REST_NANOS)); // Another client may change the register first.
    }
    String next = client + "-" + count;
    change(
        storage,
        new Wish(register, state, next),
        new Mutation.Require(
            KillLoad.TABLE, key, row.map(TableRow::version).orElse(Mutation.Require.ABSENT)),
        new Mutation.Put(KillLoad.TABLE, key, Bytes.utf8(next)));
  }

  private void useHold(Storage storage) {
    HoldId id = new HoldId(-1, System.nanoTime() / HOLD_NANOS);
    String register = "hold-" + id;
    String held = HoldStatus.State.HELD.name();
    switch (random.nextInt(8)) {
      case 0 -> change(storage, new Wish(register, NOTHING, held), hold(id));
      case 1 ->
          change(
              storage,
              new Wish(register, held, HoldStatus.State.RELEASED.name()),
              new Mutation.Release(id));
      case 2 ->
          change(
              storage,
              new Wish(register, held, HoldStatus.State.DISCARDED.name()),
              new Mutation.Discard(id));
      default -> {
        long began = System.nanoTime();
        String state = storage.escrow().status(id).state().name();
        out.println(String.join(" ", READ, register, "" + began, "" + System.nanoTime(), state));
      }
    }
  }

  /** Creates a hold of a kind that {@link KillLoad} ignores. */
  private static Mutation hold(HoldId id) {
    return new Mutation.Hold(
        id,
        QUEUE,
        SampleMessages.message(QUEUE, id.toString()),
        HoldKind.DELAY,
        Mutation.Hold.NEVER,
        Bytes.EMPTY);
  }

  /** A compare-and-set: changes the register from {@code state} to {@code next}. */
  private record Wish(String register, String state, String next) {}

  private void change(Storage storage, Wish wish, Mutation... mutations) {
    String call = client + "-" + count++;
    out.println(
        String.join(
            " ", BEGINS, call, wish.register(), "" + System.nanoTime(), wish.state(), wish.next()));
    try {
      WriteReceipt receipt = KillLoad.write(storage, mutations);
      out.println(String.join(" ", ENDS, call, "" + System.nanoTime(), result(receipt)));
    } catch (CompletionException e) {
      // Only this error guarantees that the write had no effect.
      if (e.getCause() instanceof StorageException.Fenced fenced) {
        out.println(String.join(" ", ENDS, call, "" + System.nanoTime(), NEVER));
        throw fenced;
      }
      out.println(KillLoad.remark(e));
    }
  }

  private static String result(WriteReceipt receipt) {
    Outcome.Result result = receipt.outcome(0).result();
    return switch (result) {
      case APPLIED -> DONE;
      case PRECONDITION_FAILED, NOT_APPLIED -> REFUSED;
      case ALREADY_HELD -> HoldStatus.State.HELD.name();
      case ALREADY_RELEASED -> HoldStatus.State.RELEASED.name();
      case ALREADY_DISCARDED -> HoldStatus.State.DISCARDED.name();
      case UNKNOWN -> NOTHING;
    };
  }
}
