package io.escrowmq.spi.protocol.sagas;

import java.util.List;
import java.util.Optional;

/**
 * A saga with all that is kept of it.
 *
 * @param payloads of each step, in their order
 * @param notes the last 50, oldest first
 */
public record SagaDetails(
    SagaEntry entry, List<Payloads> payloads, List<Note> notes, Optional<Proposal> proposal) {
  /** Most characters that are told of a command or an answer. */
  public static final int MOST_CHARACTERS = 8_192;

  /**
   * The beginnings of a step's command and answer, as JSON; empty where there is none.
   *
   * @param hidden true if the caller may not read the step's topic
   */
  public record Payloads(String command, String answer, boolean hidden) {}

  /**
   * Something that happened.
   *
   * @param step empty if it is about the whole saga
   */
  public record Note(long atMs, Event event, String step, String text) {}

  /** What a note tells. The names are stored. */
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
    UNDONE
  }

  /** A wish that waits for a second operator. */
  public record Proposal(SagaWish wish, String operator, String reason, long atMs, long untilMs) {}
}
