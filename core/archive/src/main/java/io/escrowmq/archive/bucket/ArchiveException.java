package io.escrowmq.archive.bucket;

import io.escrowmq.spi.storage.OwnCommand;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A failure of the archive or its bucket, with the action that an operator should take. */
public final class ArchiveException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Reason reason;
  private final String remedy;
  private @Nullable Long estimatedStoreMs;
  private boolean rejection;

  /** The category of a failure. */
  public enum Reason {
    /** The bucket did not answer, or rejected the request. */
    UNAVAILABLE,
    /** An object is missing, or does not match its checksum. */
    DAMAGED,
    /** The request is not possible in the archive's state. */
    REFUSED
  }

  private ArchiveException(
      Reason reason, String message, String remedy, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.remedy = OwnCommand.in(remedy);
  }

  public static ArchiveException unavailable(
      String message, String remedy, @Nullable Throwable cause) {
    return new ArchiveException(Reason.UNAVAILABLE, message, remedy, cause);
  }

  /** Creates an error for which {@link #isRejection} is true. */
  public static ArchiveException rejected(String message, String remedy) {
    ArchiveException error = unavailable(message, remedy, null);
    error.rejection = true;
    return error;
  }

  /** Creates the error for an object; {@code defect} completes the sentence "the object ...". */
  public static ArchiveException damaged(String name, String defect, @Nullable Throwable cause) {
    return new ArchiveException(
        Reason.DAMAGED,
        "the archive's object " + name + " " + defect,
        "Put the object back from a replica of the bucket, or reset the consumer group past its"
            + " messages. './mq archive verify' lists all damaged objects.",
        cause);
  }

  public static ArchiveException refused(String message, String remedy) {
    return new ArchiveException(Reason.REFUSED, message, remedy, null);
  }

  /**
   * Returns a copy of this error about a damaged object. The copy names the store times of the
   * object's messages, and the command that skips those messages.
   */
  public ArchiveException withContents(String topic, long firstStoreMs, long lastStoreMs) {
    return new ArchiveException(
        reason,
        "%s; its messages were stored from %s to %s"
            .formatted(
                getMessage(),
                Instant.ofEpochMilli(firstStoreMs),
                Instant.ofEpochMilli(lastStoreMs)),
        ("Put the object back from a replica of the bucket, or skip all messages up to its end with"
                + " './mq group reset GROUP %s --at %s'. './mq archive verify' lists all damaged objects.")
            .formatted(topic, Instant.ofEpochMilli(lastStoreMs + 1)),
        this);
  }

  /**
   * Returns a copy of this error that carries the estimated store time of the unreadable message.
   */
  public ArchiveException withEstimatedStoreMs(OptionalLong storeMs) {
    ArchiveException copy = new ArchiveException(reason, getMessage(), remedy, this);
    storeMs.ifPresent(it -> copy.estimatedStoreMs = it);
    return copy;
  }

  /**
   * Returns a lower bound of the unreadable message's store time, which is used to estimate the lag
   * of consumers.
   */
  public OptionalLong estimatedStoreMs() {
    return estimatedStoreMs == null ? OptionalLong.empty() : OptionalLong.of(estimatedStoreMs);
  }

  /**
   * Whether the bucket works but rejects this request, for example because of a lock, a missing
   * permission or an unsupported feature. Other requests may succeed.
   */
  public boolean isRejection() {
    return rejection;
  }

  /** Rethrows this error unless it {@linkplain #isRejection is a rejection}. */
  public void throwUnlessRejection() {
    if (!rejection) {
      throw this;
    }
  }

  /** Rethrows this error unless it reports a missing or damaged object. */
  public void throwUnlessDamage() {
    if (reason != Reason.DAMAGED) {
      throw this;
    }
  }

  public Reason reason() {
    return reason;
  }

  public String remedy() {
    return remedy;
  }

  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }
}
