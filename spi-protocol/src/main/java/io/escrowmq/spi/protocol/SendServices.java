package io.escrowmq.spi.protocol;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Everything that brings messages in. Non-blocking: safe on an event loop. */
public interface SendServices {

  /** Stores a message: plain, delayed, half, or a retry, as its properties and topic say. */
  CompletionStage<SendReceipt> send(SendRequest request);

  /**
   * Stores a message that an operator wrote, with a record of it in the audit log. Its author is
   * {@link io.escrowmq.spi.protocol.audit.Author#current}.
   */
  default CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return send(request);
  }

  /**
   * Stores a message once, however often this is called with its key: whoever got no answer calls
   * again. Calls that were refused leave no trace. A key is remembered as long as the store
   * remembers decisions.
   *
   * <p>Messages with a delivery time have keys of their own, and cannot be recalled. Half messages,
   * retries and dead letters cannot have a key.
   */
  default CompletionStage<SentOnce> sendOnce(SendRequest request, SendKey key) {
    return CompletableFuture.failedFuture(
        new BrokerException(
            ErrorCode.ILLEGAL_OPERATION,
            "this listener does not know messages by a key; nothing was stored",
            "Send in a transaction of several messages, whose requests can be repeated."));
  }

  /** Messages whose senders mark their repetitions. */
  default RepeatableSends repeatable() {
    return (request, repeated) ->
        repeated
            ? CompletableFuture.failedFuture(
                new BrokerException(
                    ErrorCode.ILLEGAL_OPERATION,
                    "this listener cannot tell whether it has a message already; nothing was stored",
                    "Look the message up by its unique key."))
            : send(request);
  }

  /** Stores several messages for one queue, all or none. */
  CompletionStage<SendReceipt> sendBatch(BatchSendRequest request);

  /** Schedules another attempt of a consumed message, or moves it to the dead letters. */
  CompletionStage<Void> sendBack(SendBackRequest request);

  /**
   * Passes an answer to the client that asked (request-reply).
   *
   * @return completes with the receipt once the asking client's connection took it; fails with
   *     {@link ErrorCode#CONSUMER_NOT_ONLINE} if that client is not connected
   */
  CompletionStage<SendReceipt> reply(SendRequest request);

  /**
   * Takes a delayed message back before its delivery.
   *
   * @return its unique key; fails with {@link ErrorCode#ILLEGAL_OPERATION} if the handle is
   *     malformed or the message was delivered already
   */
  CompletionStage<String> recall(String topic, String recallHandle);

  /** Ending transactions that began with a send. */
  TransactionServices transactions();

  /** Transactions of several messages. */
  JointServices joint();

  /**
   * The sender's name for a message, or for several.
   *
   * @param owner whose key it is: others may have the same one. Services for a caller put its name
   *     here, whatever stood there; empty where nobody is asked who it is
   * @param text 1 to {@link #MAX_LENGTH} characters
   * @param number of the message among those of the key
   */
  record SendKey(String owner, String text, int number) {

    /** Most characters of a key. */
    public static final int MAX_LENGTH = 255;

    /**
     * A key.
     *
     * @throws BrokerException if it is empty or too long
     */
    public SendKey {
      if (text.isEmpty() || text.length() > MAX_LENGTH) {
        throw new BrokerException(
            ErrorCode.INVALID_PARAMETER,
            "the key has " + text.length() + " characters",
            "Use 1 to " + MAX_LENGTH + " characters, for example a UUID.");
      }
    }

    /** The key of one message. */
    public static SendKey of(String text) {
      return new SendKey("", text, 0);
    }

    /** The same text as somebody else's key. */
    public SendKey ownedBy(String other) {
      return new SendKey(other, text, number);
    }

    /** The same key for another message. */
    public SendKey numbered(int other) {
      return new SendKey(owner, text, other);
    }
  }

  /** What became of a message with a key. */
  sealed interface SentOnce {

    /**
     * The receipt, for protocols that have no words for the other outcomes.
     *
     * @throws BrokerException with {@link ErrorCode#ILLEGAL_OPERATION} if it is not {@link Stored}
     */
    default SendReceipt receiptOrRefusal() {
      return switch (this) {
        case Stored stored -> stored.receipt();
        case OtherMessage other ->
            throw new BrokerException(
                ErrorCode.ILLEGAL_OPERATION,
                "another message has this key, with the unique id %s; this one was not stored"
                    .formatted(other.uniqueKey()),
                "Send a new message with a new key, and an earlier one exactly as before.");
        case Deleted _ ->
            throw new BrokerException(
                ErrorCode.ILLEGAL_OPERATION,
                "a message with this key was stored, and has been deleted since. Nobody can tell"
                    + " whether it was the same; nothing was stored",
                "If you repeat a request, it was done. Send a new message with a new key.");
      };
    }

    /**
     * It is stored.
     *
     * @param repeated true if an earlier call stored it
     */
    record Stored(SendReceipt receipt, boolean repeated) implements SentOnce {}

    /**
     * Another message was stored with this key; this one was not.
     *
     * @param uniqueKey the UNIQ_KEY of the other one
     */
    record OtherMessage(String uniqueKey) implements SentOnce {}

    /**
     * A message was stored with this key and is deleted by now, so that nobody can tell whether it
     * was this one. Nothing was stored.
     */
    record Deleted() implements SentOnce {}
  }
}
