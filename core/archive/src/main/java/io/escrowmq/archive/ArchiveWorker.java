package io.escrowmq.archive;

import io.escrowmq.archive.ArchiveMonitor.Operation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.ToldReaders;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background thread that uploads messages and expires archived objects. In each round, the
 * topics with a due upload are served round-robin for a few seconds, so a large backlog does not
 * delay other topics. The thread is never interrupted, because an interrupt would close the
 * engine's files.
 */
final class ArchiveWorker {

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveWorker.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);
  private static final Duration EXPIRY_INTERVAL = Duration.ofMinutes(1);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);
  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(2_000, 64_000);

  /** After this time a round starts no further turn, because retention and other topics wait. */
  private static final Duration MAX_ROUND_DURATION = Duration.ofSeconds(5);

  private final ArchiveContext context;
  private final BacklogScanner scanner;
  private final ArchiveUploader uploader;
  private final RejectedUploads rejected;
  private final ArchiveExpiry expiry;
  private final BucketMarker marker;
  private final Semaphore wakeUps = new Semaphore(0);
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Thread thread;
  private long nextExpiryMs = Long.MIN_VALUE;
  private String lastFailure = "";

  ArchiveWorker(ArchiveContext context, BacklogScanner scanner, ToldReaders readers) {
    this.context = context;
    this.scanner = scanner;
    this.uploader = new ArchiveUploader(context);
    this.rejected = new RejectedUploads(context.monitor(), context.time());
    this.expiry = new ArchiveExpiry(context, readers);
    this.marker = context.marker();
    this.thread =
        Thread.ofPlatform().daemon().name("archive-" + context.brokerName()).unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  /** Uploads a queue's messages below the offset without waiting for a full object. */
  void requestUpload(QueueId queue, long belowOffset) {
    if (uploader.request(queue, belowOffset)) {
      wakeUps.release();
    }
  }

  /** Stops the thread, and closes the bucket client to abort a request in flight. */
  void stop() {
    stopped.countDown();
    wakeUps.release();
    context.bucket().close();
    try {
      if (thread.isAlive() && !thread.join(STOP_TIMEOUT)) {
        LOG.info("an upload was abandoned, and will be repeated after the next start");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    int failedRounds = 0;
    try {
      while (stopped.getCount() > 0) {
        wakeUps.drainPermits();
        boolean uploaded = runLogged();
        if (!uploaded && context.monitor().isFailing(Operation.UPLOAD)) {
          // Back off exponentially, because each failed upload may leave an object without a row in
          // the bucket.
          pause(BACKOFF.delay(++failedRounds, context.time().nanos()).toMillis());
        } else if (!uploaded) {
          failedRounds = 0;
          boolean _ = wakeUps.tryAcquire(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean runLogged() {
    try {
      boolean uploaded = runRound();
      if (uploaded && context.engine().maintenance().clock().isPresent()) {
        // Run the engine's retention now, because under load the disk could fill before the next
        // periodic run.
        context.engine().maintenance().retain();
      }
      return uploaded;
    } catch (RuntimeException e) { // top of a thread
      logOnce(e);
      return false;
    }
  }

  private void logOnce(RuntimeException e) {
    if (stopped.getCount() > 0 && !e.toString().equals(lastFailure)) {
      lastFailure = e.toString();
      LOG.warn("archiving failed and will be retried", e);
    }
  }

  /** Runs one round, and returns whether an object was uploaded. */
  boolean runRound() {
    ArchiveMonitor monitor = context.monitor();
    boolean owner = context.catalog().store().owner();
    context.catalog().mergeTrims(context.policy()::isArchived);
    if (context.time().steadyMs() >= nextExpiryMs) {
      nextExpiryMs = context.time().steadyMs() + EXPIRY_INTERVAL.toMillis();
      boolean reachable = monitor.attempt(Operation.READ, marker::require);
      if (owner) {
        expire(reachable);
      }
    }
    List<UploadBacklog> due =
        rejected.admit(scanner.scan().stream().filter(it -> owner && uploader.isDue(it)).toList());
    if (due.isEmpty()) {
      monitor.compressionPriority.onCaughtUp();
    }
    boolean needsCheck = !due.isEmpty() || monitor.isFailing(Operation.READ);
    if (needsCheck && !monitor.attempt(Operation.READ, marker::require)) {
      return false;
    }
    long before = monitor.uploadedBytes.sum();
    monitor.attempt(Operation.UPLOAD, () -> upload(due));
    return monitor.uploadedBytes.sum() > before;
  }

  private void expire(boolean reachable) {
    scanner.scan().forEach(expiry::expireWaiting);
    context.catalog().topics().forEach(row -> expiry.expireObjects(row.topic()));
    if (reachable) {
      context.monitor().attempt(Operation.DELETE, expiry::deleteUnused);
    }
  }

  private void upload(List<UploadBacklog> due) {
    long endMs = context.time().steadyMs() + MAX_ROUND_DURATION.toMillis();
    long objectBytes = context.options().objectBytes();
    long dueBytes = due.stream().mapToLong(uploader::estimatedBytes).sum();
    try (UploadPipeline pipeline =
            new UploadPipeline(uploader, context.catalog(), rejected, context.options());
        ObjectCompressor compressor =
            new ObjectCompressor(
                context::localLog, context.monitor().compressionPriority, objectBytes, dueBytes)) {
      List<UploadBacklog> waiting = due;
      do {
        waiting =
            waiting.stream()
                .flatMap(backlog -> submit(compressor, pipeline, backlog).stream())
                .filter(rest -> !rejected.contains(rest.topic()))
                .toList();
      } while (!waiting.isEmpty() && context.time().steadyMs() < endMs);
    }
  }

  /**
   * Starts the upload of one object. Returns the topic's remaining backlog if another upload is
   * due.
   */
  private Optional<UploadBacklog> submit(
      ObjectCompressor compressor, UploadPipeline pipeline, UploadBacklog backlog) {
    long startMs = context.time().steadyMs();
    if (!pipeline.awaitCapacity(backlog.topic()) || stopped.getCount() == 0) {
      return Optional.empty();
    }
    try {
      ObjectCompressor.PreparedObject object = compressor.prepare(backlog);
      if (!pipeline.submit(backlog.topic(), object.builder())) {
        rejected.remove(backlog.topic());
        return Optional.empty();
      }
      long rate = context.options().maxBytesPerSecond();
      if (rate > 0) {
        pause(object.builder().sizeBytes() * 1000 / rate - (context.time().steadyMs() - startMs));
      }
      return Optional.of(object.rest()).filter(rest -> rest.messages() > 0 && uploader.isDue(rest));
    } catch (StorageException.Corrupt e) {
      // A damaged local message stops only its own topic, which is then reported as behind.
      logOnce(e);
      rejected.remove(backlog.topic());
      return Optional.empty();
    }
  }

  private void pause(long durationMs) {
    try {
      boolean _ = stopped.await(durationMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
