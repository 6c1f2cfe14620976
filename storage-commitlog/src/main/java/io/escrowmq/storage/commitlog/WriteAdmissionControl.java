package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.storage.commitlog.log.DiskPressure;
import io.escrowmq.storage.commitlog.log.LogOutput;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether writes are currently accepted, and gives the reason if they are not. Thread-safe.
 */
final class WriteAdmissionControl {

  private final DiskPressure pressure;
  private final LogOutput output;
  private volatile boolean waitingForSpace;
  private volatile @Nullable StorageException outOfSpace;
  private volatile boolean checkpointOverdue;
  private volatile boolean closed;

  WriteAdmissionControl(DiskPressure pressure, LogOutput output) {
    this.pressure = pressure;
    this.output = output;
  }

  /** Returns normally if a write may be attempted; otherwise throws the reason. */
  void check() {
    checkOpen();
    Optional<StorageException> reason = output.refusal().or(this::spaceRejection);
    if (reason.isPresent()) {
      throw reason.get();
    }
  }

  /** Like {@link #check()}, but for writes that are still accepted when the disk is full. */
  void checkWritable() {
    checkOpen();
    Optional<StorageException> failure = output.refusal();
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  void checkOpen() {
    if (closed) {
      throw new StorageException.Closed();
    }
  }

  void close() {
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }

  /** Records that the log currently cannot grow. */
  void onOutOfSpace(Optional<StorageException> reason) {
    waitingForSpace = true;
    outOfSpace = reason.orElse(null);
  }

  /** Records that the log can grow again. */
  void onSpaceAvailable() {
    waitingForSpace = false;
    outOfSpace = null;
  }

  /**
   * Records whether checkpoints keep up. Without disk space for checkpoints, memory use would grow,
   * so messages are rejected.
   */
  void setCheckpointsKeepUp(boolean keepsUp) {
    checkpointOverdue = !keepsUp;
  }

  /** Returns whether the log cannot grow, or could not at the last attempt. */
  boolean isShortOfSpace() {
    return waitingForSpace || outOfSpace != null;
  }

  /**
   * Lets the sequencer retry the batch that waits for space, because the next segment may be ready
   * by now.
   */
  void retry() {
    waitingForSpace = false;
  }

  /** Returns whether the next batch must wait for space. */
  boolean isWaitingForSpace() {
    return waitingForSpace;
  }

  StorageHealth health() {
    return closed
        ? StorageHealth.CLOSED
        : pressure
            .use()
            .health(
                output.refusal(), spaceRejection(), pressure.level() != DiskPressure.Level.NORMAL);
  }

  /**
   * Returns the reason why messages are rejected for lack of space, if they are, regardless of
   * leadership.
   */
  Optional<StorageException> spaceRejection() {
    if (outOfSpace != null) {
      return Optional.ofNullable(outOfSpace);
    }
    return checkpointOverdue ? Optional.of(pressure.noRoomForCheckpoint()) : pressure.refusal();
  }
}
