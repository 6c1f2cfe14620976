package io.escrowmq.client;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageClientIDSetter;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.topic.TopicValidator;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.jspecify.annotations.Nullable;

/**
 * A transaction whose messages become visible together or not at all. All messages are held by one
 * broker, which the first message determines. Not thread-safe.
 *
 * <p>To guarantee atomicity with a local transaction, {@link #send} all messages, commit the local
 * transaction, and then call {@link #commit()}. If the process dies in between, the server calls
 * the {@link CheckListener} of any member of the producer group.
 */
public final class EscrowTransaction {

  private static final int TEMPLATE_QUEUES = 4;

  private final TransactionTransport transport;
  private final String producerGroup;
  private final String key;
  private @Nullable Location location;
  private int messageCount;
  private @Nullable String failure;
  private @Nullable LocalOutcome decided;

  /**
   * The broker and id of the transaction.
   *
   * @param transactionId null until the server has responded
   */
  private record Location(TransactionRoute transactionRoute, @Nullable String transactionId) {}

  EscrowTransaction(TransactionTransport transport, String producerGroup, String key) {
    this.transport = transport;
    this.producerGroup = producerGroup;
    this.key = key;
  }

  /** Returns the key that the transaction was opened with. */
  public String key() {
    return key;
  }

  /** Returns the id that the server assigned, or empty before the first message. */
  public Optional<String> transactionId() {
    return Optional.ofNullable(location).map(Location::transactionId);
  }

  /**
   * Adds a message, which is held durably and stays invisible until the decision. Delivery time,
   * keys and tags apply as in a plain send. A message with an ordering key ({@code __SHARDINGKEY},
   * see {@link #send(Message, String)}) goes to the queue for that key. Messages in the same queue
   * appear in the order of these calls.
   *
   * @throws EscrowException if the message is not confirmed as held; the transaction can then only
   *     be rolled back
   */
  public void send(Message message) throws EscrowException {
    sendAll(List.of(message));
  }

  /**
   * Adds several messages as {@link #send(Message)} does, but pipelines the requests so that they
   * share one round trip.
   *
   * @throws EscrowException if any of the messages is not confirmed as held
   */
  public void sendAll(List<Message> messages) throws EscrowException {
    requireUndecided();
    if (messages.isEmpty()) {
      return;
    }
    int first = messageCount;
    messageCount += messages.size();
    try {
      add(messages, first);
    } catch (EscrowException e) {
      failure =
          (messages.size() == 1 ? "message " : "one of the messages starting at number ")
              + first
              + " was not added: "
              + e.getMessage();
      throw e;
    }
  }

  /**
   * Adds a message to the queue for the given ordering key; otherwise like {@link #send(Message)}.
   */
  public void send(Message message, String orderingKey) throws EscrowException {
    MessageAccessor.putProperty(message, MessageConst.PROPERTY_SHARDING_KEY, orderingKey);
    send(message);
  }

  /**
   * Commits the transaction, which makes all messages visible atomically. May be retried after
   * {@link EscrowException.Kind#OUTCOME_UNKNOWN}.
   *
   * @throws EscrowException {@code CONFLICT} if the transaction was already rolled back; {@code
   *     OUTCOME_UNKNOWN} if the server does not respond, in which case a check-back resolves the
   *     transaction
   * @throws IllegalStateException if adding a message failed, or the transaction was rolled back
   *     through this object
   */
  public void commit() throws EscrowException {
    if (failure != null) {
      throw new IllegalStateException("only a rollback is possible: " + failure);
    }
    decide(LocalOutcome.COMMIT);
  }

  /**
   * Rolls back the transaction, which discards all messages. Retries and failures work as for
   * {@link #commit()}.
   */
  public void rollback() throws EscrowException {
    decide(LocalOutcome.ROLLBACK);
  }

  private void decide(LocalOutcome outcome) throws EscrowException {
    if (decided != null && decided != outcome) {
      throw new IllegalStateException("transaction " + key + " was already decided as " + decided);
    }
    decided = outcome;
    if (location == null) {
      return;
    }
    Location current =
        location.transactionId() == null ? openOnBroker(location.transactionRoute()) : location;
    location = current;
    Map<String, String> fields = new HashMap<>();
    fields.put("producerGroup", producerGroup);
    fields.put("transactionId", Objects.requireNonNull(current.transactionId()));
    fields.put("decision", outcome.name());
    if (outcome == LocalOutcome.COMMIT) {
      fields.put("messages", messageCount == 0 ? "none" : "0-" + (messageCount - 1));
    }
    transport.call(
        current.transactionRoute().broker(),
        current.transactionRoute().topic(),
        TransactionCodes.DECIDE_TRANSACTION,
        fields,
        null);
  }

  private void add(List<Message> messages, int first) throws EscrowException {
    Map<String, List<MessageQueue>> queueCache = new HashMap<>();
    Function<String, List<MessageQueue>> queues =
        topic -> queueCache.computeIfAbsent(topic, transport::queues);
    Location current = locate(messages.get(0), queues);
    List<TransactionTransport.Request> additions = new ArrayList<>();
    for (Message message : messages) {
      int queue = current.transactionRoute().queue(message, queues.apply(message.getTopic()));
      additions.add(buildAddRequest(current, message, queue, first + additions.size()));
    }
    List<RemotingCommand> responses =
        transport.callAll(
            current.transactionRoute().broker(),
            current.transactionRoute().topic(),
            TransactionCodes.ADD_TO_TRANSACTION,
            additions);
    if (current.transactionId() == null) {
      location = locationOf(current.transactionRoute(), responses.get(0));
    }
  }

  private TransactionTransport.Request buildAddRequest(
      Location current, Message message, int queue, int sequence) {
    MessageClientIDSetter.setUniqID(message);
    String topic = message.getTopic();
    Map<String, String> fields = new HashMap<>();
    fields.put("producerGroup", producerGroup);
    if (current.transactionId() == null) {
      fields.put("transactionKey", key);
    } else {
      fields.put("transactionId", current.transactionId());
    }
    fields.put("sequence", Integer.toString(sequence));
    fields.put("topic", topic);
    fields.put("defaultTopic", TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC);
    fields.put("defaultTopicQueueNums", Integer.toString(TEMPLATE_QUEUES));
    fields.put("queueId", Integer.toString(queue));
    fields.put("sysFlag", "0");
    fields.put("bornTimestamp", Long.toString(java.time.Instant.now().toEpochMilli()));
    fields.put("flag", Integer.toString(message.getFlag()));
    fields.put("properties", MessageDecoder.messageProperties2String(message.getProperties()));
    byte[] body = message.getBody();
    return new TransactionTransport.Request(
        fields, ByteBuffer.wrap(body == null ? new byte[0] : body));
  }

  /**
   * Returns the location of the transaction. On the first call, selects the broker and sends it an
   * open request, unless that broker opens a transaction with its first message.
   */
  private Location locate(Message first, Function<String, List<MessageQueue>> queues)
      throws EscrowException {
    Location current = location;
    if (current == null) {
      current = new Location(TransactionRoute.of(key, first, queues), null);
      if (!transport.opensImplicitly(current.transactionRoute().broker())) {
        current = openOnBroker(current.transactionRoute());
      }
      location = current;
    }
    return current;
  }

  /**
   * Opens the transaction on the broker. Idempotent, because the key identifies the transaction.
   */
  private Location openOnBroker(TransactionRoute transactionRoute) throws EscrowException {
    RemotingCommand response =
        transport.call(
            transactionRoute.broker(),
            transactionRoute.topic(),
            TransactionCodes.OPEN_TRANSACTION,
            Map.of("producerGroup", producerGroup, "transactionKey", key),
            null);
    return locationOf(transactionRoute, response);
  }

  private static Location locationOf(TransactionRoute transactionRoute, RemotingCommand response) {
    String id = response.getExtFields().get("transactionId");
    return new Location(
        transactionRoute, Objects.requireNonNull(id, "the response has no transaction id"));
  }

  private void requireUndecided() {
    if (decided != null) {
      throw new IllegalStateException("transaction " + key + " was already decided as " + decided);
    }
    if (failure != null) {
      throw new IllegalStateException("only a rollback is possible: " + failure);
    }
  }
}
