package io.escrowmq.archive;

import io.escrowmq.archive.ArchiveUploader.SealedObject;
import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.format.ObjectBuilder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Runs the transfers of one round in parallel, and keeps two steps in order:
 *
 * <ul>
 *   <li>An object appears in the bucket only after its topic's previous object, so that an export
 *       finds no gap, even after a kill.
 *   <li>Uploads end in the order of their submission, with a row in the catalog or a failure. A
 *       failure discards the later objects of its topic.
 * </ul>
 *
 * <p>Single-use, for one calling thread.
 */
final class UploadPipeline implements AutoCloseable {
  static final int MAX_CONCURRENT_UPLOADS = 8;

  /** Allowed with any heap and network, so that a compression overlaps a transfer. */
  private static final int MIN_CONCURRENT_UPLOADS = 2;

  private final ArchiveUploader uploader;
  private final ArchiveCatalog catalog;
  private final RejectedUploads rejected;
  private final long objectBytes;
  private final UploadMemoryBudget memory;
  private final Deque<Upload> inFlight = new ArrayDeque<>();
  private final Map<String, Upload> lastByTopic = new HashMap<>();
  private final Set<String> stoppedTopics = ConcurrentHashMap.newKeySet();
  private CompletableFuture<?> allEnded = CompletableFuture.allOf();
  private volatile @Nullable Throwable failure;

  /**
   * The progress of an object. Both futures also complete normally after a failure, once the topic
   * is stopped.
   *
   * @param after the topic's row with this object
   * @param stored completes when the object is in the bucket
   * @param ended completes when the object is in the catalog
   */
  private record Upload(
      TopicRow after, long sizeBytes, CompletableFuture<?> stored, CompletableFuture<?> ended) {}

  UploadPipeline(
      ArchiveUploader uploader,
      ArchiveCatalog catalog,
      RejectedUploads rejected,
      ArchiveOptions options) {
    this.uploader = uploader;
    this.catalog = catalog;
    this.rejected = rejected;
    this.objectBytes = options.objectBytes();
    this.memory = options.uploadMemory();
    memory.onRoundStarted();
  }

  /** Waits until another object of the topic fits. Returns whether the topic may continue. */
  boolean awaitCapacity(String topic) {
    while (inFlight.size() >= MAX_CONCURRENT_UPLOADS || !fitsAnotherObject(topic)) {
      inFlight.remove().ended().join();
    }
    return mayContinue(topic);
  }

  private boolean fitsAnotherObject(String topic) {
    long usedBytes = inFlight.stream().mapToLong(it -> Math.min(it.sizeBytes(), objectBytes)).sum();
    return inFlight.size() < MIN_CONCURRENT_UPLOADS
        || (uploader.isFast(topic) && usedBytes + objectBytes <= memory.bytesPerRound());
  }

  private boolean mayContinue(String topic) {
    return failure == null && !stoppedTopics.contains(topic) && !catalog.topic(topic).dropped();
  }

  /** Starts the transfer of an object. Returns false if the object has nothing new to upload. */
  boolean submit(String topic, ObjectBuilder builder) {
    CompletableFuture<?> done = CompletableFuture.allOf();
    Upload previous =
        lastByTopic.getOrDefault(topic, new Upload(catalog.topic(topic), 0, done, done));
    SealedObject object = uploader.seal(previous.after(), builder).orElse(null);
    if (object == null) {
      return false;
    }
    CompletableFuture<Boolean> stored = new CompletableFuture<>();
    CompletableFuture<ObjectRow> transfer =
        continuing(topic, uploader.isFast(topic) ? done : previous.ended())
            .thenApplyAsync(
                _ ->
                    uploader.transfer(
                        object, continuing(topic, previous.stored()), () -> stored.complete(true)),
                UploadPipeline::startThread);
    allEnded =
        CompletableFuture.allOf(transfer, allEnded)
            .thenRun(() -> record(topic, object, transfer.join()))
            .handle((_, error) -> {
              if (error != null) {
                stop(topic, error instanceof CompletionException ? error.getCause() : error);
              }
              uploader.release(object);
              return stored.complete(false);
            });
    inFlight.add(new Upload(object.after(), builder.sizeBytes(), stored, allEnded));
    lastByTopic.put(topic, inFlight.getLast());
    return true;
  }

  /** Returns a future that completes after the step, and fails if the topic must not continue. */
  private CompletableFuture<?> continuing(String topic, CompletableFuture<?> step) {
    return step.thenRun(() -> {
      if (!mayContinue(topic)) {
        throw new CancellationException();
      }
    });
  }

  private void record(String topic, SealedObject object, ObjectRow row) {
    if (!stoppedTopics.contains(topic)) {
      uploader.record(object, row);
      rejected.remove(topic);
    }
  }

  private void stop(String topic, @Nullable Throwable cause) {
    // A cancellation or a further error only follows from the first failure, or from a drop.
    boolean isFirstFailure = mayContinue(topic);
    stoppedTopics.add(topic);
    if (isFirstFailure && cause instanceof ArchiveException e && e.isRejection()) {
      rejected.add(topic, e);
    } else if (isFirstFailure) {
      failure = cause;
    }
  }

  /**
   * Runs a transfer on a platform thread. On a virtual thread, computing the object's digests would
   * occupy a carrier thread that is needed for requests.
   */
  private static void startThread(Runnable transfer) {
    Thread.ofPlatform().daemon().name("archive-upload").start(transfer);
  }

  /** Waits for all uploads, and throws the first failure that is not a rejection. */
  @Override
  public void close() {
    allEnded.join();
    memory.onRoundEnded();
    stoppedTopics.forEach(uploader::slowDown);
    if (failure != null) {
      throw failure instanceof RuntimeException e ? e : new CompletionException(failure);
    }
  }
}
