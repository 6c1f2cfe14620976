package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.concurrent.CompletableFuture;

/** Writes messages, holds, decisions and rows through the current leader, until closed. */
final class Traffic implements AutoCloseable {

  static final QueueId QUEUE = new QueueId("orders", 0);
  private static final int BODY_BYTES = 20_000;

  private final TestGroup group;
  private final CompletableFuture<Integer> written;
  private volatile boolean over;

  Traffic(TestGroup group) {
    this.group = group;
    this.written = CompletableFuture.supplyAsync(this::run, Thread.ofPlatform()::start);
  }

  private int run() {
    int count = 0;
    while (!over) {
      write(group, count++);
    }
    return count;
  }

  /** Writes a hold, the decision on the previous hold, a message and a row. */
  static void write(TestGroup group, int number) {
    var _ =
        group.write(
            new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, BODY_BYTES)),
            new Mutation.Hold(
                new HoldId(1, number),
                QUEUE,
                SampleMessages.message(QUEUE, "held " + number),
                HoldKind.TRANSACTION,
                number,
                Bytes.EMPTY),
            new Mutation.Put("rows", Bytes.utf8("row " + number % 100), Bytes.utf8("" + number)));
    HoldId before = new HoldId(1, number - 1);
    if (number % 5 != 0) {
      var _ =
          group.write(
              number % 2 == 0 ? new Mutation.Release(before) : new Mutation.Discard(before));
    }
  }

  /** Ends it; a failure of the writer is thrown here. */
  @Override
  public void close() {
    over = true;
    int _ = written.join();
  }
}
