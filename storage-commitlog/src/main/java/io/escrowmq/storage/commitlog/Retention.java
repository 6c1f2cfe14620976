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
import io.escrowmq.storage.commitlog.log.Frame;
import io.escrowmq.storage.commitlog.log.LogScanner;
import io.escrowmq.storage.commitlog.log.Op;
import io.escrowmq.storage.commitlog.log.RecordReader;
import io.escrowmq.storage.commitlog.log.Segment;
import io.escrowmq.storage.commitlog.views.BodyRef;
import io.escrowmq.storage.commitlog.views.Expiry;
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
 * Deletes the oldest segments. First the data that is still needed (the bodies of live holds and of recently released messages) is copied to the end of the log. Then the minimum offsets of the queues are raised. The files are deleted only after a checkpoint has recorded both. One run at a time.
 */
final class Retention {

  private static final Logger LOG = LoggerFactory.getLogger(Retention.class);
  private static final int MOVES_IN_FLIGHT = 64;

  private final RecoveredLog files;
  private final RecordReader records;
  private final Expiry expiry;
  private final Committer committer;
  private final Intake intake;
  private final RetentionClock clock;
  private final ToldReaders readers = new ToldReaders();
  private final Forgetting forgetting;
  private final StorageSettings settings;
  private boolean stuck;

  Retention(
      RecoveredLog files,
      Committer committer,
      Intake intake,
      RetentionClock clock,
      Forgetting forgetting,
      StorageSettings settings) {
    this.files = files;
    this.records = new RecordReader(files.segments());
    this.expiry = files.views().expiry();
    this.committer = committer;
    this.intake = intake;
    this.clock = clock;
    this.forgetting = forgetting;
    this.settings = settings;
    // Decisions that expired before a restart may still be in the log.
    expiry.expireDecisions(clock.storedBefore(settings.decisionRetention()));
  }

  RetentionClock clock() {
    return clock;
  }

  ToldReaders readers() {
    return readers;
  }

  synchronized void run() throws IOException {
    if (!forgetting.isDecidedHere()) {
      clock.pause();
      forgetting.follow();
      return;
    }
    clock.look();
    long forgottenMs = clock.storedBefore(settings.decisionRetention());
    expiry.expireDecisions(forgottenMs);
    forgetting.decisions(forgottenMs);
    List<Segment> victims = victims();
    if (victims.isEmpty()) {
      return;
    }
    long boundary = victims.getLast().end();
    int copied = 0;
    int moved = moveBodies(boundary);
    while (moved > 0) {
      copied += moved;
      moved = moveBodies(boundary);
    }
    long firstTimeMs = firstTime(files.segments().at(boundary)).orElse(0L);
    Map<QueueId, QueueBounds> gone = expiry.before(boundary);
    int deleted = forgetting.log(boundary, firstTimeMs);
    readers.forgotten(gone);
    LOG.info(
        "deleted {} segments up to log position {}, copied {} live bodies forward",
        deleted,
        boundary,
        copied);
  }

  /**
   * Returns the longest prefix of segments that may be deleted. The active segment is never included.
   */
  private List<Segment> victims() throws IOException {
    List<Segment> candidates = new ArrayList<>(files.segments().all());
    long applied = committer.applied();
    long size = Math.max(applied - candidates.getFirst().base(), 0);
    boolean pressed =
        files.pressure().level() != DiskPressure.Level.NORMAL && mayGoEarly(candidates.getFirst());
    long oldMs = clock.storedBefore(settings.retention().maxAge());
    List<Segment> victims = new ArrayList<>();
    for (int i = 0; i + 1 < candidates.size(); i++) {
      Segment candidate = candidates.get(i);
      if (candidate.end() >= applied) {
        break;
      }
      boolean early = pressed && i == 0;
      if (!early
          && size <= settings.retention().maxBytes()
          && !isBefore(oldMs, candidates.get(i + 1))) {
        break;
      }
      victims.add(candidate);
      size -= candidate.end() - candidate.base();
    }
    return victims;
  }

  /**
   * A segment is deleted early only if all its messages have been consumed and deleting it frees space.
   */
  private boolean mayGoEarly(Segment oldest) throws IOException {
    Map<QueueId, Long> next = new HashMap<>();
    expiry.before(oldest.end()).forEach((queue, gone) -> next.put(queue, gone.max()));
    boolean unread = !readers.haveRead(next);
    if (unread && !stuck) {
      LOG.warn(
          "the disk is nearly full, and {} is kept because not all consumers have read it:" + " free disk space, or let its consumers catch up",
          oldest.path());
    }
    stuck = unread;
    return !unread && frees(oldest);
  }

  /**
   * Deleting a segment that is hard-linked into a backup would lose its messages without freeing space.
   */
  private static boolean frees(Segment oldest) throws IOException {
    boolean shared = HardLinks.isShared(oldest.path());
    if (shared) {
      LOG.warn(
          "the disk is nearly full, and {} is in a backup: delete old backups to free its" + " space",
          oldest.path());
    }
    return !shared;
  }

  /**
   * Returns whether all data before the segment is older than the time; no such data is newer than the segment's first frame.
   */
  private boolean isBefore(long timeMs, Segment next) throws IOException {
    Optional<Long> firstMs = firstTime(Optional.of(next));
    return firstMs.isPresent() && firstMs.get() < timeMs;
  }

  private Optional<Long> firstTime(Optional<Segment> segment) throws IOException {
    if (segment.isEmpty()) {
      return Optional.empty();
    }
    Frame first = LogScanner.firstFrame(files.segments(), segment.get());
    return first == null ? Optional.empty() : Optional.of(first.storeTimeMs());
  }

  /**
   * Copies every body before the boundary that is still needed, and returns the number of copies.
   */
  private int moveBodies(long boundary) {
    List<CompletableFuture<WriteReceipt>> pending = new ArrayList<>();
    int[] moved = new int[1];
    expiry.heldBefore(
        boundary,
        (id, body) -> {
          moved[0] += move(moveHeld(id, body), body, pending);
        });
    expiry.releasedBefore(
        boundary,
        (uid, offset, body) -> {
          Op op = new Op.MoveVisible(0, body.position(), uid, offset, noBody());
          moved[0] += move(op, body, pending);
        });
    await(pending);
    return moved[0];
  }

  private static Op moveHeld(HoldId id, BodyRef body) {
    return new Op.MoveHeld(0, body.position(), id, noBody());
  }

  private static Op.Body noBody() {
    return new Op.Body(0, 0);
  }

  private int move(Op op, BodyRef body, List<CompletableFuture<WriteReceipt>> pending) {
    Message message =
        records
            .message(body.position(), body.offset(), body.size())
            .map(Message::wrap)
            .orElseThrow(() ->
                new StorageException.Corrupt(
                    "the log has no bytes at position " + body.position() + " for " + op));
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    intake.submitMove(op, message, receipt);
    pending.add(receipt);
    if (pending.size() >= MOVES_IN_FLIGHT) {
      await(pending);
      pending.clear();
    }
    return 1;
  }

  /**
   * Waits for the batches, and rethrows the failure of a batch.
   */
  static void await(List<CompletableFuture<WriteReceipt>> pending) {
    try {
      pending.forEach(CompletableFuture::join);
    } catch (CompletionException e) {
      throw e.getCause() instanceof StorageException cause ? cause : e;
    }
  }
}
