package io.escrowmq.spi.protocol.sagas;

import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.Optional;

/**
 * A saga with all its retained data.
 *
 * @param payloads the payloads of each step, in step order
 * @param notes the last 50 history entries, oldest first
 */
@Internal
public record SagaDetails(
    SagaEntry entry, List<Payloads> payloads, List<Note> notes, Optional<Proposal> proposal) {
  /** The maximum number of characters shown of a command or a reply. */
  public static final int MAX_PAYLOAD_CHARACTERS = 8_192;

  /**
   * A step's command and reply as JSON, possibly truncated; empty if absent.
   *
   * @param hidden true if the caller may not read the step's topic
   */
  public record Payloads(String command, String answer, boolean hidden) {}

  /**
   * An entry in a saga's history.
   *
   * @param step empty if the entry concerns the whole saga
   */
  public record Note(long atMs, Event event, String step, String text) {}

  /** The event that a history entry records. The names are stored. */
  public enum Event {
    STARTED,
    SENT,
    COMPOSED,
    LEFT_OUT,
    DONE,
    REFUSED,
    FAILED,
    EXPIRED,
    STEP_UNDONE,
    CONFIRMED,
    PARKED,
    PROPOSED,
    BY_HAND,
    CONFLICT,
    COMPLETE,
    UNDONE,
    /** A step's service has reported that it is still working, and will reply later. */
    PENDING,
    /** An application has asked to cancel the saga. */
    CANCELLED
  }

  /** An action that is waiting for a second operator. */
  public record Proposal(SagaWish wish, String operator, String reason, long atMs, long untilMs) {}
}
