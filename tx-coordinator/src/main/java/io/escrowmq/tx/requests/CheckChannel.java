package io.escrowmq.tx.requests;

import io.escrowmq.spi.storage.Message;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The channel for check-backs to producers, which the broker implements. Thread-safe. When a
 * producer connects or announces its group, the broker calls {@code
 * TransactionCoordinator.memberArrived}.
 */
public interface CheckChannel {

  /** Whether an instance of the producer group is currently connected. Cheap, and never blocks. */
  boolean reachable(String producerGroup);

  /**
   * Sends the check-back to one live member of the group. Does not wait for the response, which
   * arrives as a {@link DecisionRequest} of kind {@link DecisionMaker.Kind#CHECK_ANSWER}.
   *
   * <p>The member is {@link CheckRequest#preferredClientId()} if that client is connected and is
   * not {@code avoidClientId}; otherwise any other member, round-robin. The client to avoid is used
   * only if it is the only member.
   *
   * @return {@link CheckSendResult.Written} once the check-back was written to the connection,
   *     {@link CheckSendResult.Busy} if every member has reached its rate limit, {@link
   *     CheckSendResult.NotWritten} if there was no connection or the write failed. An exceptional
   *     completion is logged and treated as not written.
   */
  CompletionStage<CheckSendResult> sendCheckBack(CheckRequest checkRequest);

  /**
   * Whether a member of a transaction's producer group is known to belong to the service that sent
   * the half message. Only that service can know that the local transaction has not committed.
   * Never blocks.
   *
   * @param decider a producer, or a program that polls for open transactions
   */
  default boolean isSameService(DecisionMaker decider, Origin origin) {
    return true;
  }

  /**
   * The origin of a half message.
   *
   * @param senderId the client id of the half message
   * @param firstCheckAtMs the earliest time of a check-back, in milliseconds since the epoch
   */
  record Origin(String topic, String producerGroup, String senderId, long firstCheckAtMs) {}

  /**
   * A check-back request for one transaction.
   *
   * @param message the held message as it would become visible
   * @param attempt the number of the attempt; 1 for the first check-back that reaches a producer
   * @param preferredClientId the instance that sent the half message
   * @param avoidClientId an instance that received a check-back and did not respond
   */
  record CheckRequest(
      TxHandle handle,
      String producerGroup,
      Message message,
      int attempt,
      String preferredClientId,
      Optional<String> avoidClientId) {}

  /** The result of sending a check-back. */
  sealed interface CheckSendResult {

    /**
     * The check-back was written to a live connection of the producer {@code clientId}. Counts as
     * an attempt.
     */
    record Written(String clientId) implements CheckSendResult {}

    /**
     * The check-back was delivered, and the recipient has asked to postpone the next one by the
     * given time. Counts as an attempt.
     */
    record Later(String clientId, Duration after) implements CheckSendResult {}

    /**
     * All connected members have reached their rate limit. Does not count as an attempt, and is
     * retried soon.
     */
    record Busy() implements CheckSendResult {}

    /** No member received the check-back. Does not count as an attempt. */
    record NotWritten() implements CheckSendResult {}
  }
}
