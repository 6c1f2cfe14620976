package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.HardLinks;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.ToldReaders;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.storage.commitlog.log.DiskPressure;
import io.escrowmq.storage.commitlog.log.LogFrame;
import io.escrowmq.storage.commitlog.log.LogOp;
import io.escrowmq.storage.commitlog.log.LogScanner;
import io.escrowmq.storage.commitlog.log.LogSegment;
import io.escrowmq.storage.commitlog.log.RecordReader;
import io.escrowmq.storage.commitlog.views.BodyRef;
import io.escrowmq.storage.commitlog.views.ExpiredIndexCleaner;
import io.escrowmq.storage.commitlog.views.ViewExpiry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the oldest segments. First the data that is still needed (the bodies of live holds and of
 * recently released messages) is copied to the end of the log. Then the minimum offsets of the
 * queues are raised. The files are deleted only after a checkpoint contains the new positions of
 * the bodies and the new offsets. One run at a time.
 */
final class SegmentRetention {

  private static final Logger LOG = LoggerFactory.getLogger(SegmentRetention.class);
  private static final int MOVES_IN_FLIGHT = 64;

  private final RecoveredLog files;
  private final ViewExpiry expiry;
  private final EngineThread thread;
  private final BatchSubmitter batchSubmitter;
  private final RetentionClock clock;
  private final ToldReaders readers = new ToldReaders();
  private final LogCleaner logCleaner;
  private final ExpiredIndexCleaner indexCleaner;
  private final StorageSettings settings;
  private boolean blockedByConsumers;

  SegmentRetention(
      RecoveredLog files,
      EngineThread thread,
      BatchSubmitter batchSubmitter,
      RetentionClock clock,
      LogCleaner logCleaner,
      StorageSettings settings) {
    this.files = files;
    this.expiry = files.views().expiry();
    this.thread = thread;
    this.batchSubmitter = batchSubmitter;
    this.clock = clock;
    this.logCleaner = logCleaner;
    this.indexCleaner = new ExpiredIndexCleaner(files.views(), settings.retention().hasSizeLimit());
    this.settings = settings;
    // Mark old transaction decisions as expired before the first retention run. Decisions that
    // expired before a restart may still be stored, and must not become visible again.
    expiry.expireDecisions(clock.storedBefore(settings.decisionRetention()));
  }

  RetentionClock clock() {
    return clock;
  }

  ToldReaders readers() {
    return readers;
  }

  /** Returns the size of the written part of the log, to which the size limit applies. */
  long logBytes() {
    return Math.max(thread.committer().applied() - files.segments().firstPosition(), 0);
  }

  synchronized void run(RecordReader records) throws IOException {
    deleteExpired(records);
    indexCleaner.step(files.segments().firstPosition(), logBytes());
  }

  private void deleteExpired(RecordReader records) throws IOException {
    if (!logCleaner.decidesExpiry()) {
      clock.pause();
      logCleaner.followLeader();
      return;
    }
    clock.persist();
    long decisionCutoffMs = clock.storedBefore(settings.decisionRetention());
    expiry.expireDecisions(decisionCutoffMs);
    logCleaner.deleteDecisionsBefore(decisionCutoffMs);
    List<LogSegment> deletable = withoutKeptMessages(deletableSegments());
    if (deletable.isEmpty()) {
      return;
    }
    long boundary = deletable.getLast().end();
    int copied = 0;
    int moved = moveBodies(records, boundary);
    while (moved > 0) {
      copied += moved;
      moved = moveBodies(records, boundary);
    }
    long firstTimeMs =
        Math.min(
            firstTime(files.segments().at(boundary)).orElse(0L),
            expiry.oldestStoreTimeFrom(boundary));
    Map<QueueId, QueueBounds> expired = expiry.before(boundary);
    int deleted = logCleaner.deleteLogBefore(boundary, firstTimeMs);
    readers.forgotten(expired);
    LOG.info(
        "deleted {} segments up to log position {}, after copying {} live message bodies to"
            + " the end of the log",
        deleted,
        boundary,
        copied);
  }

  /**
   * Cuts the list of expired segments before the first segment with a message that the registered
   * {@code QueueReaders} do not yet allow to be deleted.
   */
  private List<LogSegment> withoutKeptMessages(List<LogSegment> expired) {
    if (expired.isEmpty()) {
      return expired;
    }
    Map<QueueId, Long> planned = expiry.minOffsetsAt(expired.getLast().end());
    Map<QueueId, Long> permitted = readers.deletableBelow(planned, files.views().tables());
    if (permitted.equals(planned)) {
      return expired;
    }
    return expired.stream().takeWhile(segment -> isPermitted(segment, permitted)).toList();
  }

  private boolean isPermitted(LogSegment segment, Map<QueueId, Long> deletableBelow) {
    return expiry.minOffsetsAt(segment.end()).entrySet().stream()
        .allMatch(end -> end.getValue() <= deletableBelow.getOrDefault(end.getKey(), 0L));
  }

  /**
   * Returns the oldest segments that the age limit, the size limit or a nearly full disk allows to
   * be deleted. The active segment is never included.
   */
  private List<LogSegment> deletableSegments() throws IOException {
    List<LogSegment> candidates = new ArrayList<>(files.segments().all());
    long applied = thread.committer().applied();
    long size = Math.max(applied - candidates.getFirst().base(), 0);
    boolean diskPressure =
        files.pressure().level() != DiskPressure.Level.NORMAL
            && mayDeleteEarly(candidates.getFirst());
    long oldMs = clock.storedBefore(settings.retention().maxAge());
    List<LogSegment> deletable = new ArrayList<>();
    for (int i = 0; i + 1 < candidates.size(); i++) {
      LogSegment candidate = candidates.get(i);
      if (candidate.end() >= applied) {
        break;
      }
      boolean early = diskPressure && i == 0;
      if (!early
          && size <= settings.retention().maxBytes()
          && !isBefore(oldMs, candidates.get(i + 1))) {
        break;
      }
      deletable.add(candidate);
      size -= candidate.end() - candidate.base();
    }
    return deletable;
  }

  /**
   * Returns whether a nearly full disk justifies deleting the oldest segment before it has expired.
   * That requires that all its messages have been consumed, and that deleting the file frees space.
   */
  private boolean mayDeleteEarly(LogSegment oldest) throws IOException {
    Map<QueueId, Long> next = new HashMap<>();
    expiry.before(oldest.end()).forEach((queue, expired) -> next.put(queue, expired.max()));
    boolean unread = !readers.haveRead(next);
    if (unread && !blockedByConsumers) {
      LOG.warn(
          "the disk is nearly full, and {} is kept because not all consumers have read it:"
              + " free disk space, or let its consumers catch up",
          oldest.path());
    }
    blockedByConsumers = unread;
    return !unread && freesSpace(oldest);
  }

  /**
   * Returns false if the segment's file is hard-linked into a backup, because deleting the segment
   * would then lose its messages without freeing space.
   */
  private static boolean freesSpace(LogSegment oldest) throws IOException {
    boolean shared = HardLinks.isShared(oldest.path());
    if (shared) {
      LOG.warn(
          "the disk is nearly full, and {} is hard-linked into a backup: delete old backups"
              + " to free its space",
          oldest.path());
    }
    return !shared;
  }

  /**
   * Returns whether all data before the segment is older than the given time, judging by the store
   * time of the segment's first frame.
   */
  private boolean isBefore(long timeMs, LogSegment next) throws IOException {
    Optional<Long> firstMs = firstTime(Optional.of(next));
    return firstMs.isPresent() && firstMs.get() < timeMs;
  }

  private Optional<Long> firstTime(Optional<LogSegment> segment) throws IOException {
    if (segment.isEmpty()) {
      return Optional.empty();
    }
    LogFrame first = LogScanner.firstFrame(files.segments(), segment.get());
    return first == null ? Optional.empty() : Optional.of(first.storeTimeMs());
  }

  /**
   * Copies the message bodies that lie before the log position {@code boundary} and are still
   * needed to the end of the log, and returns the number of copies.
   */
  private int moveBodies(RecordReader records, long boundary) {
    List<CompletableFuture<WriteReceipt>> pending = new ArrayList<>();
    int[] moved = new int[1];
    expiry.heldBefore(
        boundary,
        (id, body) -> {
          moved[0] += move(records, moveHeld(id, body), body, pending);
        });
    // A release removes the hold before it publishes the queue. Wait for the end of that
    // publication, or both scans could miss the message.
    boolean _ = thread.call(() -> true);
    expiry.releasedBefore(
        boundary,
        (uid, offset, body) -> {
          LogOp op = new LogOp.MoveVisible(0, body.position(), uid, offset, noBody());
          moved[0] += move(records, op, body, pending);
        });
    await(pending);
    return moved[0];
  }

  private static LogOp moveHeld(HoldId id, BodyRef body) {
    return new LogOp.MoveHeld(0, body.position(), id, noBody());
  }

  private static LogOp.Body noBody() {
    return new LogOp.Body(0, 0);
  }

  private int move(
      RecordReader records, LogOp op, BodyRef body, List<CompletableFuture<WriteReceipt>> pending) {
    Message message =
        records
            .message(body.position(), body.offset(), body.size())
            .map(Message::wrap)
            .orElseThrow(() ->
                new StorageException.Corrupt(
                    "the log has no data at position " + body.position() + " for " + op));
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    batchSubmitter.submitMove(op, message, receipt);
    pending.add(receipt);
    if (pending.size() >= MOVES_IN_FLIGHT) {
      await(pending);
      pending.clear();
    }
    return 1;
  }

  /** Waits for the receipts in order, and rethrows the first failure. */
  static void await(List<CompletableFuture<WriteReceipt>> pending) {
    try {
      pending.forEach(CompletableFuture::join);
    } catch (CompletionException e) {
      throw e.getCause() instanceof StorageException cause ? cause : e;
    }
  }
}
