package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.transactions.TransactionMoves;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Multi-message transactions: open a transaction, add messages, and decide once. Non-blocking.
 * Every call is idempotent; a repeated call gets the same response as the first. Calls fail with
 * {@link ErrorCode#TRANSACTION_NOT_FOUND}, {@link ErrorCode#TRANSACTION_DECIDED} (no more messages
 * can be added), {@link ErrorCode#NO_PERMISSION} (the transaction belongs to another group), or the
 * errors of a send.
 */
public interface JointServices {

  /**
   * The maximum number of messages in one transaction. Sequence numbers range from 0 to this value
   * minus one.
   */
  int MAX_MESSAGES = 1024;

  /**
   * The topic of the placeholder message that represents a multi-message transaction in
   * check-backs. Clients do not send to this topic.
   */
  String TOPIC = "EMQ_SYS_TX_JOINT";

  /** Opens a transaction, or returns the transaction already opened under this key. */
  CompletionStage<Opened> open(OpenRequest request);

  /**
   * Adds a message to the transaction. The message is stored, but stays invisible until the commit.
   */
  CompletionStage<Added> add(AddRequest request);

  /** Commits or rolls back all messages of a transaction. */
  CompletionStage<Ended> end(EndRequest request);

  /** Returns the state of a transaction. */
  CompletionStage<View> view(String transactionId, String producerGroup);

  /**
   * Adds a message, and opens its transaction if necessary. The default implementation calls {@link
   * #open} and {@link #add}, and does not order transactions.
   */
  default CompletionStage<KeyedAdded> addByKey(KeyedAddRequest request) {
    SendRequest copy = request.withCopiedBody().message();
    return open(request.opening())
        .thenCompose(opened ->
            add(new AddRequest(opened.transactionId(), request.sequence(), copy))
                .thenApply(added -> new KeyedAdded(opened.transactionId(), added, false)));
  }

  /**
   * Like {@link #end}, but the store may delay the decision by about a millisecond, so that it
   * shares the sync of another write.
   */
  default CompletionStage<Ended> endDeferrable(EndRequest request) {
    return end(request);
  }

  /**
   * Returns one page of the keys of the open and parked transactions that hold a message, of all
   * producer groups. The pages contain every transaction that is undecided from the first call to
   * the last.
   */
  default CompletionStage<KeyPage> undecidedKeys(KeyQuery query) {
    return CompletableFuture.failedStage(
        new UnsupportedOperationException("this broker does not list undecided transactions"));
  }

  /** Like {@link #open}, for a whole cluster: the other shards then refuse to open the key. */
  default CompletionStage<Opened> openRouted(OpenRequest request) {
    return open(request);
  }

  /** Returns the service that moves transactions between the shards of a cluster. */
  default TransactionMoves moves() {
    throw new UnsupportedOperationException("this broker does not move transactions");
  }

  /**
   * A request to add a message to the transaction with this key in the message's producer group.
   *
   * @param clientId the client's id or address
   * @param ordered whether the transaction's release waits for earlier ordered transactions with
   *     this message's topic and ordering key
   */
  record KeyedAddRequest(
      String key, String clientId, int sequence, boolean ordered, SendRequest message) {

    /** Returns a copy that stays valid when the caller reuses the body's buffer. */
    public KeyedAddRequest withCopiedBody() {
      ByteBuffer body =
          ByteBuffer.allocate(message.body().remaining()).put(message.body().duplicate()).flip();
      return new KeyedAddRequest(
          key,
          clientId,
          sequence,
          ordered,
          message.toBuilder().contents(message.propertiesText(), body).build());
    }

    /** Returns the request that opens the transaction. */
    public OpenRequest opening() {
      return new OpenRequest(message.producerGroup(), key, clientId, Optional.empty());
    }
  }

  /**
   * The result of {@link #addByKey}.
   *
   * @param ordered true if ordering was requested and the broker supports it
   */
  record KeyedAdded(String transactionId, Added added, boolean ordered) {}

  /**
   * A request for a page of {@link #undecidedKeys}.
   *
   * @param producerGroup the caller's group, which determines only the required permission
   * @param keyPrefix at least 8 characters, so that a producer cannot list other applications' keys
   *     without knowing how they begin
   * @param cursor the cursor of the previous page; empty for the first page
   */
  record KeyQuery(String producerGroup, String keyPrefix, Optional<String> cursor) {}

  /**
   * A page of transaction keys, which may be empty without being the last.
   *
   * @param cursor empty on the last page
   */
  record KeyPage(List<String> keys, Optional<String> cursor) {}

  /**
   * A request to open a transaction.
   *
   * @param key the producer's name for the transaction, 1 to 255 bytes, unique within the group
   * @param clientId the client's id or address
   * @param immunity the time until the first check-back, if the producer overrides the default
   */
  record OpenRequest(
      String producerGroup, String key, String clientId, Optional<Duration> immunity) {}

  /**
   * An open transaction.
   *
   * @param transactionId 32 hexadecimal digits; required to add messages and to decide, so it acts
   *     as an access token
   * @param repeated true if the transaction was already open
   */
  record Opened(String transactionId, boolean repeated) {}

  /**
   * A request to add a message to a transaction. The message's properties may specify a delivery
   * time. With a negative queue number, the broker chooses the queue, by the ordering key if there
   * is one.
   *
   * @param sequence the producer's sequence number of the message
   */
  record AddRequest(String transactionId, int sequence, SendRequest message) {}

  /**
   * The result of adding a message, with the queue that the message will go to.
   *
   * @param repeated true if the message had already been added
   */
  record Added(int queue, boolean repeated) {}

  /**
   * A request to decide a transaction.
   *
   * @param clientId the client's id or address
   * @param named for a commit, the sequence numbers of the messages to commit; empty for all added
   *     messages
   * @param fromCheck true if the request answers a check-back
   */
  record EndRequest(
      String transactionId,
      String producerGroup,
      String clientId,
      Decision decision,
      Optional<SortedSet<Integer>> named,
      boolean fromCheck) {}

  /** The result of a decision. */
  sealed interface Ended {

    /** This call decided the transaction or repeated the earlier decision. */
    record Decided(Decision decision, boolean repeated, List<Placed> messages) implements Ended {}

    /** The transaction already has the opposite decision; nothing changed. */
    record Conflict(Decision recorded) implements Ended {}

    /**
     * The transaction was already committed with a different set of messages; nothing changed.
     *
     * @param committed the sequence numbers of the committed messages, in order
     */
    record OtherMessages(List<Integer> committed) implements Ended {}

    /** The listed messages were never added; nothing changed, and the transaction stays open. */
    record Incomplete(List<Integer> missing) implements Ended {}

    /** The producer reported an unknown outcome; the transaction stays open. */
    record StillOpen() implements Ended {}
  }

  /**
   * The queue offset or delivery time of a message after its transaction has committed.
   *
   * @param queueOffset -1 if the message is waiting for its delivery time or for an earlier ordered
   *     transaction
   * @param visibleAtMs milliseconds since the epoch; 0 unless the message is waiting for its
   *     delivery time
   */
  record Placed(int sequence, long queueOffset, long visibleAtMs) {}

  /**
   * The state of a transaction.
   *
   * @param state OPEN, PARKED, COMMITTED or ROLLED_BACK
   * @param messages the added messages; empty once the transaction is decided
   */
  record View(String state, List<Held> messages) {}

  /**
   * A message that was added to an undecided transaction, and is still invisible.
   *
   * @param deliverAtMs milliseconds since the epoch; 0 for immediate delivery
   */
  record Held(int sequence, String topic, int queue, long deliverAtMs) {}
}
