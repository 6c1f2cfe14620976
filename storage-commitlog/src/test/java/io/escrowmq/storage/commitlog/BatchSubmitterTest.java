package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.commitlog.log.DiskPressure;
import io.escrowmq.storage.commitlog.log.FrameRingBuffer;
import io.escrowmq.storage.commitlog.log.LogOp;
import io.escrowmq.storage.commitlog.log.LogOutput;
import io.escrowmq.storage.commitlog.log.LogWriter;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A frame that could not be submitted does not count against the budget for large batches. */
final class BatchSubmitterTest {

  /** Together, this many copies of {@link #BODY} exceed the budget. */
  private static final int ATTEMPTS = 130;

  private static final Message BODY = SampleMessages.sized(new QueueId("orders", 0), 1 << 20);

  private final FrameRingBuffer<SubmittedBatch> ring =
      new FrameRingBuffer<>(1 << 20, SubmittedBatch.PADDING);
  private final LogOutput output = new IdleLogOutput();
  private final DiskPressure pressure =
      new DiskPressure(
          Disk.real(), Path.of("unused"), new DiskPressure.Limits(101, 101, 101), null);
  private final BatchSubmitter submitter =
      new BatchSubmitter(
          ring,
          new Signal(),
          output,
          new WriteAdmissionControl(pressure, output),
          Durability.WRITTEN);

  @Test
  void aFullRingBufferReleasesTheReservation() {
    while (ring.usedBytes() < 1 << 20) {
      var _ = ring.claim(ring.maxClaimBytes());
    }
    LogOp move = new LogOp.MoveVisible(0, 0, 1, 0, new LogOp.Body(0, 0));
    for (int i = 0; i < ATTEMPTS; i++) {
      assertThatThrownBy(() -> submitter.submitMove(move, BODY, new CompletableFuture<>()))
          .isInstanceOf(StorageException.Overloaded.class)
          .hasMessageContaining("the write ring buffer is full");
    }
  }

  @Test
  void anEncoderFailureReleasesTheReservation() {
    LogOp notAMove = new LogOp.Expired(0, 0, 0, 0);
    for (int i = 0; i < ATTEMPTS; i++) {
      assertThatThrownBy(() -> submitter.submitMove(notAMove, BODY, new CompletableFuture<>()))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  private static final class IdleLogOutput implements LogOutput {

    @Override
    public void submit(LogWriter.WriteRequest writeRequest) {}

    @Override
    public void wake() {}

    @Override
    public boolean isBusy() {
      return false;
    }

    @Override
    public long written() {
      return 0;
    }

    @Override
    public long durable() {
      return 0;
    }

    @Override
    public long provenDurable() {
      return 0;
    }

    @Override
    public Optional<StorageException> refusal() {
      return Optional.empty();
    }

    @Override
    public Optional<StorageException> failure() {
      return Optional.empty();
    }

    @Override
    public Optional<StorageException> staleness() {
      return Optional.empty();
    }

    @Override
    public void close() {}
  }
}
