package io.escrowmq.archive;

import io.escrowmq.archive.ArchiveUploader.PreparedObject;
import io.escrowmq.archive.bucket.ArchiveException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;

/**
 * Runs the uploads of one round, two at a time. The caller's thread compresses the objects, so that
 * archiving takes about one processor at most; other threads transfer them to the bucket. An object
 * is transferred only after the previous object of its topic is recorded in the catalog.
 * Single-use.
 */
final class UploadPipeline implements AutoCloseable {
  private static final int MAX_CONCURRENT_UPLOADS = 2;

  private final ArchiveUploader uploader;
  private final RejectedUploads rejected;
  private final Semaphore slots = new Semaphore(MAX_CONCURRENT_UPLOADS);
  private final Map<String, CompletableFuture<Boolean>> lastByTopic = new HashMap<>();
  private volatile boolean failed;

  UploadPipeline(ArchiveUploader uploader, RejectedUploads rejected) {
    this.uploader = uploader;
    this.rejected = rejected;
  }

  /** Waits for a free slot, compresses the backlog's next object, and starts its transfer. */
  PreparedObject submit(UploadBacklog backlog) {
    // Only this thread takes slots, so the slot stays free during the compression.
    slots.acquireUninterruptibly();
    slots.release();
    PreparedObject object = uploader.prepare(backlog);
    slots.acquireUninterruptibly();
    lastByTopic.put(
        backlog.topic(),
        lastByTopic
            .getOrDefault(backlog.topic(), CompletableFuture.completedFuture(true))
            .thenApplyAsync(
                continued -> continued && !failed && upload(backlog.topic(), object),
                UploadPipeline::startThread)
            .whenComplete((_, failure) -> {
              if (failure != null) {
                failed = true;
              }
              slots.release();
            }));
    return object;
  }

  /** Returns whether the topic's next object may follow. */
  private boolean upload(String topic, PreparedObject object) {
    try {
      boolean uploaded = uploader.upload(object);
      rejected.remove(topic);
      return uploaded;
    } catch (ArchiveException e) {
      e.throwUnlessRejection();
      rejected.add(topic, e);
      return false;
    }
  }

  /**
   * Runs a transfer on a platform thread. On a virtual thread, computing the object's digests would
   * occupy a carrier thread that is needed for requests.
   */
  private static void startThread(Runnable transfer) {
    Thread.ofPlatform().daemon().name("archive-upload").start(transfer);
  }

  boolean hasFailed() {
    return failed;
  }

  /** Waits for all transfers. If any of them failed, throws one of the failures. */
  @Override
  public void close() {
    try {
      CompletableFuture.allOf(lastByTopic.values().toArray(CompletableFuture<?>[]::new)).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
