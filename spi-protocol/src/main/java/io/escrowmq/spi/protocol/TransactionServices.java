package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.Message;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Ends transactions. Non-blocking unless stated otherwise. */
public interface TransactionServices {

  /**
   * Applies a producer's decision about its half message, sent either spontaneously or in response
   * to a check-back.
   */
  CompletionStage<Ended> end(EndRequest request);

  /**
   * Like {@code end(EndRequest)}, but first lets {@code approval} check the caller's permissions.
   *
   * @param approval called with the transaction's topic and group before anything changes
   */
  default CompletionStage<Ended> end(EndRequest request, Approval approval) {
    return CompletableFuture.failedFuture(
        new BrokerException(
            ErrorCode.ILLEGAL_OPERATION,
            "this server cannot determine the topic and group of the transaction",
            "Send the decision to the broker that holds the transaction."));
  }

  /**
   * Whether the server resolves the group's undecided transactions through a group-specific check,
   * in a database or over HTTP, instead of check-backs to the group's members.
   */
  default boolean hasOwnCheck(String producerGroup) {
    return false;
  }

  /**
   * Returns the half message of a parked transaction (one whose check-backs have ended without a
   * decision), for operators. The message's offset differs from the offset in the transaction's
   * handle, so the message is not sufficient to end the transaction. Blocks.
   *
   * @param position the number contained in the half message's id
   */
  Optional<Message> parked(long position);

  /**
   * Resumes the check-backs of a parked transaction, starting again with the first attempt.
   *
   * @param position the number contained in the half message's id
   * @param operator the requesting operator, for the audit record
   * @return false if the topic has no such parked transaction
   */
  CompletionStage<Boolean> resumeChecks(String topic, long position, String operator);

  /** Authorizes a decision about a transaction. */
  @FunctionalInterface
  interface Approval {

    /**
     * Returns normally if the caller may decide, and throws otherwise. May be called on any thread
     * and more than once.
     *
     * @param topic the destination of the held message; {@link JointServices#TOPIC} for a
     *     multi-message transaction; empty if the topic is no longer known
     * @param producerGroup the group that sent the message
     */
    void ask(String topic, String producerGroup);

    /** Whether the permission to decide a message for this topic depends on the message's body. */
    default boolean needsMessage(String topic) {
      return false;
    }

    /**
     * Returns normally if the caller may decide this held message, and throws otherwise. Called
     * after {@link #ask(String, String)}, and only if {@link #needsMessage} is true.
     */
    default void askAbout(Message held) {}
  }

  /** The outcome that a producer reports. */
  enum Decision {
    COMMIT,
    ROLLBACK,
    /** The outcome is not known yet. Nothing changes, and the server checks back later. */
    UNKNOWN
  }

  /**
   * A producer's request to end a transaction.
   *
   * @param clientId the client's id or address
   * @param transactionId the client's id for the transaction; empty if not given
   * @param fromCheck true if the request answers a check-back
   * @param awaited false if the producer does not wait for the result. The decision may then be
   *     delayed by a fraction of a millisecond, which speeds up the producer's next send
   */
  record EndRequest(
      TransactionHandle handle,
      String producerGroup,
      String clientId,
      String transactionId,
      Decision decision,
      boolean fromCheck,
      boolean awaited) {}

  /** The result of an end request. */
  sealed interface Ended {

    /** This call decided the transaction or repeated the earlier decision. */
    record Decided(Decision decision, boolean repeated) implements Ended {}

    /** The transaction already has the opposite decision; nothing changed. */
    record Conflict(Decision recorded) implements Ended {}

    /**
     * The transaction does not exist, or its decision has expired ({@code
     * escrowmq.storage.decision-retention}).
     */
    record NotFound() implements Ended {}

    /** The half message was sent by another producer group; nothing changed. */
    record WrongGroup() implements Ended {}

    /**
     * The transaction stays open: the producer reported an unknown outcome, or a rollback came from
     * a {@link GrouplessProducer} that may belong to another service.
     */
    record StillOpen() implements Ended {}
  }
}
