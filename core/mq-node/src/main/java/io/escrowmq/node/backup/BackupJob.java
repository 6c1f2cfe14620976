package io.escrowmq.node.backup;

import io.escrowmq.node.backup.BackupState.Phase;
import io.escrowmq.spi.storage.StorageContext;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one backup on its own thread. Thread-safe. */
final class BackupJob {

  private static final Logger log = LoggerFactory.getLogger(BackupJob.class);
  private static final long NANOS_PER_MS = 1_000_000;

  private final StoreBackup backup;
  private final Path folder;
  private final StorageContext context;
  private final Thread thread;
  private final CompletableFuture<Instant> finished = new CompletableFuture<>();
  private volatile BackupState state;
  private volatile boolean stopping;

  /** Creates a job without starting it. The folder must not exist. */
  BackupJob(
      StoreBackup.BackupSource source,
      Path folder,
      StorageContext context,
      boolean verify,
      Optional<BackupUploader> uploader) {
    this.backup = new StoreBackup(source, folder, context, this::progress, uploader.isPresent());
    this.folder = folder;
    this.context = context;
    this.state = BackupState.running(folder, BackupStep.SNAPSHOT, 0, 0);
    this.thread =
        Thread.ofPlatform().daemon().name("backup").unstarted(() -> run(verify, uploader));
  }

  void start() {
    thread.start();
  }

  BackupState state() {
    return state;
  }

  /** Completes with the backup's start, if the backup succeeds. */
  CompletionStage<Instant> finished() {
    return finished;
  }

  boolean isRunning() {
    return state.phase() == Phase.RUNNING;
  }

  /**
   * Cancels the backup at its next progress report; returns false on a timeout. The thread is not
   * interrupted, because an interrupt would close the store's files that the thread is reading.
   */
  boolean stop(Duration timeout) {
    stopping = true;
    try {
      return thread.join(timeout);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void run(boolean verify, Optional<BackupUploader> uploader) {
    long start = context.time().nanos();
    Instant startedAt = Instant.ofEpochMilli(context.time().nowMs());
    log.info("backup {} started", folder);
    try {
      BackupManifest made = backup.run(verify);
      BackupFolder finished = new BackupFolder(folder, made);
      List<Integer> shards = finished.shards();
      uploader.ifPresent(it -> it.upload(finished, this::progress));
      this.finished.complete(startedAt);
      state = state.finished(made, shards);
      long ms = (context.time().nanos() - start) / NANOS_PER_MS;
      log.info("backup {} finished: {} bytes in {} ms", folder, made.bytes(), ms);
    } catch (BackupException e) {
      log.warn("backup {} failed: {}. {}", folder, e.getMessage(), e.remedy());
      state = state.failed(e);
    } catch (RuntimeException | Error e) { // top of a thread
      log.error("backup {} failed", folder, e);
      state = state.failed(BackupException.of(folder, new IllegalStateException(e)));
    }
  }

  private void progress(BackupStep step, long done, long total) {
    if (stopping) {
      throw new BackupException(
          BackupException.Reason.STOPPED,
          "the server was stopped",
          "Start it and make another backup.");
    }
    state = BackupState.running(folder, step, done, Math.max(total, 0));
  }
}
