package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.storage.commitlog.log.FrameEncoder;
import io.escrowmq.storage.commitlog.log.FrameLayout;
import io.escrowmq.storage.commitlog.log.FramePlan;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.log.Op;
import io.escrowmq.storage.commitlog.log.Ring;
import io.escrowmq.storage.commitlog.views.Effect;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * The part of a write that runs on the caller's thread: checks the batch, claims ring space, encodes the frame and publishes it. Never blocks. Thread-safe.
 */
final class Intake {

  private static final long MOST_EXTERNAL_BYTES = 128L << 20;
  private static final Duration RETRY_AFTER = Duration.ofMillis(10);

  private final Ring<Submission> ring;
  private final Signal engine;
  private final LogOutput output;
  private final AdmissionControl admission;
  private final Durability durability;
  private final AtomicLong externalBytes = new AtomicLong();

  /**
   * Creates a submitter that writes through the ring.
   * @param engine wakes the engine thread
   * @param output also wakes the engine thread after each group. Batches that arrive meanwhile are taken then, so a busy server does not wake a thread for every message
   */
  Intake(
      Ring<Submission> ring,
      Signal engine,
      LogOutput output,
      AdmissionControl admission,
      Durability durability) {
    this.ring = ring;
    this.engine = engine;
    this.output = output;
    this.admission = admission;
    this.durability = durability;
  }

  /** See {@link io.escrowmq.spi.storage.Storage#write}. */
  CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return write(batch, 0);
  }

  /**
   * Writes a batch that is valid only in the given leader epoch; 0 means any epoch.
   */
  CompletionStage<WriteReceipt> write(WriteBatch batch, long epoch) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    try {
      submit(batch, epoch, receipt);
    } catch (StorageException refused) {
      receipt.completeExceptionally(refused);
    }
    return receipt;
  }

  /**
   * Submits a batch for the given leader epoch, or for any (0). If this method throws, the batch has no effect.
   */
  void submit(WriteBatch batch, long epoch, CompletableFuture<WriteReceipt> receipt) {
    FramePlan plan = new FramePlan(batch);
    if (batch.carriesMessages()) {
      admission.check();
    } else {
      admission.checkWritable();
    }
    Durability level = batch.durability().orElse(durability);
    if (level == Durability.REPLICATED && durability != Durability.REPLICATED) {
      throw new IllegalArgumentException("the commitlog engine has no replicas");
    }
    boolean sync = level != Durability.WRITTEN;
    if (plan.frameBytes() > ring.maxClaimBytes()) {
      submitExternal(
          plan.frameBytes(),
          plan.mutations(),
          encoder -> encoder.encode(plan),
          sync,
          epoch,
          receipt);
      return;
    }
    long claim = claim(plan.frameBytes());
    Submission submission = Submission.empty(receipt, plan.frameBytes());
    try {
      FrameEncoder encoder = new FrameEncoder(ring.view(), ring.offset(claim));
      List<Op> ops = encoder.encode(plan);
      submission =
          new Submission(
              receipt,
              batch.mutations(),
              ops,
              plan.frameBytes(),
              plan.frameBytes(),
              null,
              sync,
              batch.patient(),
              epoch);
    } finally {
      publish(claim, submission);
    }
  }

  /**
   * Copies a message body to the end of the log; the receipt tells whether the body was still needed.
   */
  void submitMove(Op move, Message body, CompletableFuture<WriteReceipt> receipt) {
    admission.checkWritable();
    submitExternal(
        FrameEncoder.moveFrameBytes(body),
        List.of(),
        encoder -> encoder.encodeMove(move, body),
        true,
        0,
        receipt);
  }

  /**
   * Submits the expiry record that all members of a replicated store apply.
   */
  void submitExpired(Effect.Expired expired, CompletableFuture<WriteReceipt> receipt) {
    admission.checkWritable();
    submitExternal(
        FrameEncoder.EXPIRED_FRAME_BYTES,
        List.of(),
        encoder ->
            encoder.encodeExpired(
                expired.boundary(), expired.firstTimeMs(), expired.decisionsBeforeMs()),
        true,
        0,
        receipt);
  }

  /**
   * Encodes a frame into a separate buffer; the ring holds only a placeholder that fixes the order.
   */
  private void submitExternal(
      int frameBytes,
      List<Mutation> mutations,
      Function<FrameEncoder, List<Op>> records,
      boolean sync,
      long epoch,
      CompletableFuture<WriteReceipt> receipt) {
    reserveExternal(frameBytes, receipt);
    ByteBuffer frame = ByteBuffer.allocateDirect(frameBytes);
    List<Op> ops = records.apply(new FrameEncoder(frame, 0));
    int place = FrameLayout.ALIGNMENT;
    publish(
        claim(place),
        new Submission(receipt, mutations, ops, place, frameBytes, frame, sync, false, epoch));
  }

  private void reserveExternal(int bytes, CompletableFuture<WriteReceipt> receipt) {
    if (externalBytes.addAndGet(bytes) > MOST_EXTERNAL_BYTES) {
      externalBytes.addAndGet(-bytes);
      throw overloaded("too many large batches are in flight");
    }
    var _ = receipt.whenComplete((answer, failure) -> externalBytes.addAndGet(-bytes));
  }

  private long claim(int bytes) {
    long claim = ring.claim(bytes);
    if (claim == Ring.NO_ROOM) {
      throw overloaded("the write ring is full");
    }
    if (claim == Ring.CLOSED) {
      throw new StorageException.Closed();
    }
    return claim;
  }

  private void publish(long claim, Submission submission) {
    ring.publish(claim, submission);
    engine.raiseUnless(output::isBusy);
  }

  private static StorageException overloaded(String what) {
    return new StorageException.Overloaded(what, RETRY_AFTER);
  }
}
