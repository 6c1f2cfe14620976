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
import io.escrowmq.storage.commitlog.log.FrameRingBuffer;
import io.escrowmq.storage.commitlog.log.LogOp;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.views.ViewEffect;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * The part of a write that runs on the caller's thread: checks the batch, claims ring space,
 * encodes the frame and publishes it. Never blocks. Thread-safe.
 */
final class BatchSubmitter {

  private static final long MAX_EXTERNAL_BYTES = 128L << 20;
  private static final Duration RETRY_AFTER = Duration.ofMillis(10);

  private final FrameRingBuffer<SubmittedBatch> frameRingBuffer;
  private final Signal engine;
  private final LogOutput output;
  private final WriteAdmissionControl admission;
  private final Durability durability;
  private final AtomicLong externalBytes = new AtomicLong();

  /**
   * Creates a submitter that writes through the ring.
   *
   * @param engine wakes the engine thread
   * @param output the destination of frames. While the output is writing a group, the submitter
   *     does not wake the engine thread, because the output wakes that thread when the group is
   *     done. This saves a busy server one wake-up per message
   */
  BatchSubmitter(
      FrameRingBuffer<SubmittedBatch> frameRingBuffer,
      Signal engine,
      LogOutput output,
      WriteAdmissionControl admission,
      Durability durability) {
    this.frameRingBuffer = frameRingBuffer;
    this.engine = engine;
    this.output = output;
    this.admission = admission;
    this.durability = durability;
  }

  /** See {@link io.escrowmq.spi.storage.Storage#write}. */
  CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return write(batch, 0);
  }

  /** Writes a batch that is valid only in the given leader epoch; 0 means any epoch. */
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
   * Submits a batch that is valid only in the given leader epoch; 0 means any epoch. If this method
   * throws, the batch has no effect.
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
      throw new IllegalArgumentException(
          "durability REPLICATED is not available, because the commitlog engine has no replicas");
    }
    boolean sync = level != Durability.WRITTEN;
    if (plan.frameBytes() > frameRingBuffer.maxClaimBytes()) {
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
    SubmittedBatch submittedBatch = SubmittedBatch.empty(receipt, plan.frameBytes());
    try {
      FrameEncoder encoder =
          new FrameEncoder(frameRingBuffer.view(), frameRingBuffer.offset(claim));
      List<LogOp> logOps = encoder.encode(plan);
      submittedBatch =
          new SubmittedBatch(
              receipt,
              batch.mutations(),
              logOps,
              plan.frameBytes(),
              plan.frameBytes(),
              null,
              sync,
              batch.patient(),
              epoch);
    } finally {
      publish(claim, submittedBatch);
    }
  }

  /**
   * Copies a message body from an expiring segment to the end of the log. The receipt's outcome
   * shows whether the copy replaced the original, which it does not if the message was removed
   * meanwhile.
   */
  void submitMove(LogOp move, Message body, CompletableFuture<WriteReceipt> receipt) {
    admission.checkWritable();
    submitExternal(
        FrameEncoder.moveFrameBytes(body),
        List.of(),
        encoder -> encoder.encodeMove(move, body),
        true,
        0,
        receipt);
  }

  /** Submits the expiry record that all members of a replicated store apply. */
  void submitExpired(ViewEffect.Expired expired, CompletableFuture<WriteReceipt> receipt) {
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
   * Encodes a frame into its own buffer instead of the ring buffer. A placeholder in the ring
   * buffer determines the frame's order among the other batches.
   */
  private void submitExternal(
      int frameBytes,
      List<Mutation> mutations,
      Function<FrameEncoder, List<LogOp>> records,
      boolean sync,
      long epoch,
      CompletableFuture<WriteReceipt> receipt) {
    reserveExternal(frameBytes);
    boolean published = false;
    try {
      ByteBuffer frame = ByteBuffer.allocateDirect(frameBytes);
      List<LogOp> logOps = records.apply(new FrameEncoder(frame, 0));
      int placeholderBytes = FrameLayout.ALIGNMENT;
      publish(
          claim(placeholderBytes),
          new SubmittedBatch(
              receipt, mutations, logOps, placeholderBytes, frameBytes, frame, sync, false, epoch));
      published = true;
    } finally {
      if (!published) {
        externalBytes.addAndGet(-frameBytes);
      }
    }
    var _ = receipt.whenComplete((result, failure) -> externalBytes.addAndGet(-frameBytes));
  }

  private void reserveExternal(int bytes) {
    if (externalBytes.addAndGet(bytes) > MAX_EXTERNAL_BYTES) {
      externalBytes.addAndGet(-bytes);
      throw overloaded("too many large batches are in flight");
    }
  }

  private long claim(int bytes) {
    long claim = frameRingBuffer.claim(bytes);
    if (claim == FrameRingBuffer.NO_ROOM) {
      throw overloaded("the write ring buffer is full");
    }
    if (claim == FrameRingBuffer.CLOSED) {
      throw new StorageException.Closed();
    }
    return claim;
  }

  private void publish(long claim, SubmittedBatch submittedBatch) {
    frameRingBuffer.publish(claim, submittedBatch);
    engine.raiseUnless(output::isBusy);
  }

  private static StorageException overloaded(String reason) {
    return new StorageException.Overloaded(reason, RETRY_AFTER);
  }
}
