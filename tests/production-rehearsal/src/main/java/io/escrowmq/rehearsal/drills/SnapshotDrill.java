package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Checks;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Progress;
import io.escrowmq.rehearsal.site.RehearsalFailure;
import io.escrowmq.rehearsal.site.Site;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/**
 * Holds a dump's snapshot and locks for a whole retention period. The dump's file is a named pipe,
 * which is not read meanwhile.
 */
final class SnapshotDrill implements Drill {
  private static final int MAX_DUMP_ATTEMPTS = 5;

  /** Enough messages to fill the buffers of the pipe and of the dump program. */
  private static final int MIN_MESSAGES_PER_SHARD = 150;

  @Override
  public String name() {
    return "hold-snapshot";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    Machine primary = site.database().primary();
    await(
        "the store has messages to dump",
        () ->
            site.database().number("select count(*) from mq_0.mq_message")
                >= MIN_MESSAGES_PER_SHARD);
    primary.run("rm -f messages.dump; mkfifo messages.dump");
    Path pipe = primary.path("messages.dump");
    // A pipe opens without blocking only for both reading and writing.
    try (AutoCloseable _ =
        Files.newByteChannel(pipe, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      Future<String> dump = inBackground(() -> dump(primary));
      Checks.runUntil(Instant.now().plus(site.substitutions().retention()), "beside the dump");
      if (dump.isDone()) {
        throw new RehearsalFailure("The dump ended without holding its snapshot. " + dump.get());
      }
      String holder = primary.follow("list-snapshots");
      require("the dump holds a snapshot: " + holder, !holder.isEmpty());
      load.awaitProgress();
      require("the snapshot is still held", primary.follow("list-snapshots").contains(holder));

      Future<byte[]> _ = inBackground(() -> Files.readAllBytes(pipe));
      dump.get();
    }
    require(
        "the dump is complete, and has released its snapshot",
        primary.follow("list-snapshots").isEmpty());
  }

  /** Repeats a dump that collides with the drop of a partition, as the runbook says. */
  private static String dump(Machine primary) throws Exception {
    for (int attempt = 1; ; attempt++) {
      try {
        return primary.follow("dump");
      } catch (RehearsalFailure e) {
        if (attempt == MAX_DUMP_ATTEMPTS
            || !e.toString().matches("(?s).*LOCK TABLE .*mq_message.*")) {
          throw e;
        }
        Progress.print("repeating the dump: " + e.getMessage());
      }
    }
  }

  private static <T> Future<T> inBackground(Callable<T> work) {
    FutureTask<T> task = new FutureTask<>(work);
    Thread.ofPlatform().daemon().start(task);
    return task;
  }
}
