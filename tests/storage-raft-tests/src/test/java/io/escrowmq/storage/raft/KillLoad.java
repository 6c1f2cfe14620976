package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.RecordBatchPacker;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.PrintStream;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Messages, holds, decisions about anybody's holds, and a counter that is raised by
 * compare-and-set, while this member leads. Each acknowledgement is a line:
 *
 * <pre>
 * m QUEUE OFFSET TEXT    a message is visible
 * h ID                   a message is held
 * r ID OFFSET            it was released
 * d ID                   it was discarded
 * c VALUE                the counter was raised to this value
 * </pre>
 */
final class KillLoad implements Runnable {

  static final List<QueueId> QUEUES =
      List.of(new QueueId("a", 0), new QueueId("a", 1), new QueueId("b", 0));
  static final QueueId RELEASED = new QueueId("released", 0);
  static final String TABLE = "counters";
  static final Bytes COUNTER = Bytes.utf8("c");

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** A pause between writes, which leaves CPU time to other processes. */
  private static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final int PADDING = 2000;

  private final ShardGroup group;
  private final int seed;
  private final Random random;
  private final PrintStream out;
  private final BooleanSupplier over;
  private int count;

  KillLoad(ShardGroup group, int seed, PrintStream out, BooleanSupplier over) {
    this.group = group;
    this.seed = seed;
    this.random = new Random(seed);
    this.out = out;
    this.over = over;
  }

  @Override
  public void run() {
    while (!over.getAsBoolean()) {
      Optional<Storage> led =
          group.leadership().flatMap(_ -> group.member()).map(member -> member.store().storage());
      try {
        while (led.isPresent() && !over.getAsBoolean()) {
          next(led.get());
          LockSupport.parkNanos(REST_NANOS);
        }
      } catch (StorageException | CompletionException e) {
        out.println(remark(e)); // Not acknowledged; the current leader continues the load.
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  private void next(Storage storage) {
    count++;
    switch (random.nextInt(8)) {
      case 0, 1, 2, 3 -> send(storage);
      case 4, 5 -> hold(storage);
      case 6 -> decide(storage);
      default -> raise(storage);
    }
  }

  /** Sends a single message or, half of the time, a record batch. */
  private void send(Storage storage) {
    int number = random.nextInt(QUEUES.size());
    QueueId queue = QUEUES.get(number);
    String name = seed + "-" + count + "-";
    Mutation[] appends = new Mutation[random.nextBoolean() ? 1 : 2 + random.nextInt(6)];
    for (int i = 0; i < appends.length; i++) {
      String text = name + i + " " + "x".repeat(random.nextInt(PADDING / appends.length));
      appends[i] = new Mutation.Append(queue, SampleMessages.message(queue, text));
    }
    WriteReceipt receipt = write(storage, appends);
    for (int i = 0; i < appends.length; i++) {
      out.println("m " + number + " " + receipt.outcome(i).queueOffset() + " " + name + i);
    }
  }

  private void hold(Storage storage) {
    HoldId id = new HoldId(seed, count);
    Mutation.Hold hold =
        new Mutation.Hold(
            id,
            RELEASED,
            SampleMessages.message(RELEASED, id.toString()),
            HoldKind.TRANSACTION,
            count,
            Bytes.EMPTY);
    if (write(storage, hold).outcome(0).result() == Outcome.Result.APPLIED) {
      out.println("h " + id);
    }
  }

  /** Decides a hold. Every caller gets the decision that was recorded first. */
  private void decide(Storage storage) {
    var held = storage.escrow().scan(HoldKind.TRANSACTION, Optional.empty(), 20);
    if (held.isEmpty()) {
      return;
    }
    HoldId id = held.get(random.nextInt(held.size())).id();
    Mutation decision = random.nextBoolean() ? new Mutation.Release(id) : new Mutation.Discard(id);
    Outcome outcome = write(storage, decision).outcome(0);
    boolean released =
        outcome.result() == Outcome.Result.ALREADY_RELEASED
            || (outcome.result() == Outcome.Result.APPLIED && decision instanceof Mutation.Release);
    out.println(released ? "r " + id + " " + outcome.queueOffset() : "d " + id);
  }

  private void raise(Storage storage) {
    Optional<TableRow> row = storage.tables().get(TABLE, COUNTER);
    long version = row.map(TableRow::version).orElse(Mutation.Require.ABSENT);
    int value = 1 + row.map(now -> Integer.parseInt(now.value().asUtf8())).orElse(0);
    WriteReceipt receipt =
        write(
            storage,
            new Mutation.Require(TABLE, COUNTER, version),
            new Mutation.Put(TABLE, COUNTER, Bytes.utf8(Integer.toString(value))));
    if (receipt.applied()) {
      out.println("c " + value);
    }
  }

  /** Returns the output line for a failed write. Every write must get a response in time. */
  static String remark(RuntimeException failure) {
    boolean silent = failure.getCause() instanceof TimeoutException;
    return (silent ? KillLedger.UNANSWERED : KillLedger.REMARK) + " " + failure;
  }

  static WriteReceipt write(Storage storage, Mutation... mutations) {
    return RecordBatchPacker.write(storage, WriteBatch.of(mutations))
        .toCompletableFuture()
        .orTimeout(60, TimeUnit.SECONDS)
        .join();
  }
}
