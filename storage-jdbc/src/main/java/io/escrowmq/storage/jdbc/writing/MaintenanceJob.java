package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.JobQueue;
import io.escrowmq.database.store.writing.WriterJob;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;

/** A maintenance task, which runs in a separate transaction. */
public record MaintenanceJob(Work work, CompletableFuture<Boolean> done) implements WriterJob {
  @Override
  public long bytes() {
    return 0;
  }

  @Override
  public void fail(RuntimeException reason) {
    done.completeExceptionally(reason);
  }

  /** Runs the work on the writer thread and waits for it. Returns true if more work remains. */
  static boolean run(JobQueue jobs, Work work) {
    MaintenanceJob job = new MaintenanceJob(work, new CompletableFuture<>());
    return jobs.run(job, job.done);
  }

  /** Work that needs the writer's connection. */
  @FunctionalInterface
  public interface Work {
    /**
     * Runs on the writer thread, and must commit or roll back the session's transaction itself.
     * Returns true if more work remains.
     */
    boolean run(WriterSession session) throws SQLException;
  }
}
