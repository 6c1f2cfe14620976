package io.escrowmq.spi.protocol;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The operations that write messages. Non-blocking and safe on an event loop. */
public interface SendServices {

  /**
   * Stores a message. The properties and the topic determine whether the message is plain, delayed,
   * a half message or a retry.
   */
  CompletionStage<SendReceipt> send(SendRequest request);

  /**
   * Throws if {@link #send} would reject the message for its content, for a missing topic or for a
   * missing permission. Stores nothing. Any shard can check a message, and the send can still fail.
   */
  default void check(SendRequest request) {}

  /** Returns a new pipeline, whose sends may share one write. Cheap to create. */
  default SendPipeline pipeline() {
    return this::send;
  }

  /**
   * Stores a message sent manually by an operator, together with an audit log record. The author is
   * {@link io.escrowmq.spi.protocol.audit.Author#current}.
   */
  default CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return send(request);
  }

  /**
   * Stores a message only once per key, so that a sender can retry after a lost response. Rejected
   * calls do not use up the key. Keys are kept as long as transaction decisions ({@code
   * escrowmq.storage.decision-retention}).
   *
   * <p>Messages with a delivery time have a separate key space and cannot be recalled. Half
   * messages, retries and dead letters cannot have a key.
   */
  default CompletionStage<SentOnce> sendOnce(SendRequest request, SendKey key) {
    return CompletableFuture.failedFuture(
        new BrokerException(
            ErrorCode.ILLEGAL_OPERATION,
            "this listener does not support idempotency keys; nothing was stored",
            "Use a multi-message transaction, whose requests are idempotent."));
  }

  /** Deduplicated sends for producers that mark their retries. */
  default RepeatableSends repeatable() {
    return (request, repeated) ->
        repeated
            ? CompletableFuture.failedFuture(
                new BrokerException(
                    ErrorCode.ILLEGAL_OPERATION,
                    "this listener cannot detect duplicates; nothing was stored",
                    "Look the message up by its unique key."))
            : send(request);
  }

  /**
   * Returns the service with which an operator imports many messages, with an audit record and
   * deduplication. Unlike this interface, that service blocks.
   */
  default ManualSends manual() {
    return (_, _) -> {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "this listener does not support sending many messages by hand; nothing was stored",
          "Send the messages one by one.");
    };
  }

  /** Stores several messages for one queue atomically. */
  CompletionStage<SendReceipt> sendBatch(BatchSendRequest request);

  /** Schedules a retry of a consumed message, or moves the message to the dead letters. */
  CompletionStage<Void> sendBack(SendBackRequest request);

  /**
   * Forwards a reply to the requesting client (request-reply).
   *
   * @return completes with the receipt once the requester's connection has accepted the reply;
   *     fails with {@link ErrorCode#CONSUMER_NOT_ONLINE} if the requester is not connected
   */
  CompletionStage<SendReceipt> reply(SendRequest request);

  /**
   * Recalls a delayed message before its delivery.
   *
   * @return the message's unique key; fails with {@link ErrorCode#ILLEGAL_OPERATION} if the handle
   *     is malformed or the message was already delivered
   */
  CompletionStage<String> recall(String topic, String recallHandle);

  /** Returns the service that commits or rolls back half messages. */
  TransactionServices transactions();

  /** Returns the services for transactions that commit several messages atomically. */
  JointServices multiMessageTransactions();

  /**
   * A sender's idempotency key for one or more messages.
   *
   * @param owner the user that scopes the key; other users may use the same text. Per-caller
   *     services overwrite the owner with the caller's name. Empty if authentication is disabled
   * @param text 1 to {@link #MAX_LENGTH} characters
   * @param number the index of the message among the messages with this key
   */
  record SendKey(String owner, String text, int number) {

    /** The maximum length of a key in characters. */
    public static final int MAX_LENGTH = 255;

    /**
     * Validates the key.
     *
     * @throws BrokerException if the text is empty or too long
     */
    public SendKey {
      if (text.isEmpty() || text.length() > MAX_LENGTH) {
        throw new BrokerException(
            ErrorCode.INVALID_PARAMETER,
            "the idempotency key has " + text.length() + " characters",
            "Use 1 to " + MAX_LENGTH + " characters, for example a UUID.");
      }
    }

    /** Returns the key for a single message. */
    public static SendKey of(String text) {
      return new SendKey("", text, 0);
    }

    /** Returns a copy with a different owner. */
    public SendKey ownedBy(String other) {
      return new SendKey(other, text, number);
    }

    /** Returns a copy for another message with the same key. */
    public SendKey numbered(int other) {
      return new SendKey(owner, text, other);
    }
  }

  /** The result of a send with an idempotency key. */
  sealed interface SentOnce {

    /**
     * Returns the receipt, for protocols that cannot express the other results.
     *
     * @throws BrokerException with {@link ErrorCode#ILLEGAL_OPERATION} if the result is not {@link
     *     Stored}
     */
    default SendReceipt receiptOrRefusal() {
      return switch (this) {
        case Stored stored -> stored.receipt();
        case OtherMessage other ->
            throw new BrokerException(
                ErrorCode.ILLEGAL_OPERATION,
                ("another message has this key (its unique id is %s); this message was not"
                        + " stored")
                    .formatted(other.uniqueKey()),
                "Use a new idempotency key for a new message. To retry a send, repeat the"
                    + " message unchanged.");
        case Deleted _ ->
            throw new BrokerException(
                ErrorCode.ILLEGAL_OPERATION,
                "a message with this idempotency key was stored but has since been deleted,"
                    + " so the server cannot check whether this message is a duplicate; nothing"
                    + " was stored",
                "If this is a retry, the original request succeeded. For a new message, use"
                    + " a new key.");
      };
    }

    /**
     * The message is stored.
     *
     * @param repeated true if an earlier call stored the message
     */
    record Stored(SendReceipt receipt, boolean repeated) implements SentOnce {}

    /**
     * A different message was stored with this key; this message was not stored.
     *
     * @param uniqueKey the UNIQ_KEY of the other message
     */
    record OtherMessage(String uniqueKey) implements SentOnce {}

    /**
     * A message was stored with this key but has since been deleted, so the two messages cannot be
     * compared. Nothing was stored.
     */
    record Deleted() implements SentOnce {}
  }

  /**
   * Sends that one thread makes in quick succession, such as the requests of one socket read. The
   * broker may collect the messages and store them with one write. Each message is validated on its
   * own and gets its own receipt, and the messages are stored in the order of the calls.
   * Non-blocking; confined to one thread.
   */
  @FunctionalInterface
  interface SendPipeline {

    /**
     * Like {@link SendServices#send}, but the message may wait for {@link #flush}. The request's
     * body is not used after this call.
     */
    CompletionStage<SendReceipt> send(SendRequest request);

    /**
     * Passes the collected messages to the store. The caller must flush before its thread waits,
     * and before any other call that has to follow these sends. Failures complete the stages of the
     * sends.
     */
    default void flush() {}
  }
}
