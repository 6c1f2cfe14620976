package io.escrowmq.broker.sending;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.layouts.LayoutFence;
import io.escrowmq.broker.messages.RecallHandle;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.CompactionKeys;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Stores one message of a client as a plain, delayed or half message, or as a dead letter.
 * Thread-safe.
 */
public final class SingleMessageSender {

  private final BrokerSettings settings;
  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topics;
  private final MessageAdmission admission;
  private final MessageWriter messageWriter;
  private final IdGenerator ids;
  private final DelayedMessageWriter delayed;
  private final DelayedMessageCanceller canceller;
  private final TransactionService transactions;
  private final RedeliveryService redelivery;
  private final StoredAuditLog audit;
  private final BrokerCounters counters;
  private volatile Forwarder oneWays = (_, _) -> Optional.empty();

  /** Passes a one-way send for a compacted topic to the shard of its key. */
  @FunctionalInterface
  public interface Forwarder {

    /** Returns empty if this shard stores the message's key. Does not block. */
    Optional<CompletionStage<SendReceipt>> forward(SendRequest request, TopicConfig topic);
  }

  public SingleMessageSender(
      BrokerSettings settings,
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      MessageAdmission admission,
      MessageWriter messageWriter,
      IdGenerator ids,
      DelayedMessageWriter delayed,
      DelayedMessageCanceller canceller,
      TransactionService transactions,
      RedeliveryService redelivery,
      StoredAuditLog audit,
      BrokerCounters counters) {
    this.settings = settings;
    this.admissionControl = admissionControl;
    this.topics = topics;
    this.admission = admission;
    this.messageWriter = messageWriter;
    this.ids = ids;
    this.delayed = delayed;
    this.canceller = canceller;
    this.transactions = transactions;
    this.redelivery = redelivery;
    this.audit = audit;
    this.counters = counters;
  }

  public void forwardOneWaysWith(Forwarder forwarder) {
    oneWays = forwarder;
  }

  CompletionStage<SendReceipt> send(SendRequest request) {
    return BrokerExceptions.translateStage(() -> send(request, Optional.empty()));
  }

  /**
   * Sends a message.
   *
   * @param record the audit record to write with the message if an operator sends it
   */
  private CompletionStage<SendReceipt> send(SendRequest request, Optional<Mutation> record) {
    return admission.withTopic(
        request, SendOrigin.CLIENT, (valid, topic) -> route(valid, topic, record));
  }

  /**
   * Adds a plain message to the {@code AppendGroup}. For any other message, flushes the collected
   * messages first to keep the order, and then writes the message separately.
   */
  CompletionStage<SendReceipt> sendInGroup(SendRequest request, AppendGroup group) {
    admissionControl.checkOpen();
    TopicConfig topic = topics.find(request.topic());
    if (topic == null
        || TopicNames.isRetry(topic.name())
        || LayoutFence.isKeyed(request)
        || needsForwarding(request, topic)) {
      group.flush();
      return send(request);
    }
    AdmittedMessage admitted = admission.admit(request, topic, SendOrigin.CLIENT);
    if (admitted.scan().isTransactional() || admitted.scan().hasDelay()) {
      group.flush();
      return store(admitted, Optional.empty());
    }
    return group.add(admitted.queue(), admitted.encode(), admitted.uniqueKey());
  }

  CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return BrokerExceptions.translateStage(() -> {
      SendRequest named = withUniqueKey(request);
      String key =
          MessageProperties.find(named.propertiesText(), MessageProperties.UNIQUE_KEY).orElse("");
      Map<String, ?> details = Map.of("key", key, "bytes", request.body().remaining());
      return send(
          named, Optional.of(audit.record("message.send", request.topic(), Map.of(), details)));
    });
  }

  /** Ensures that the request has a unique key, which links the audit record to the message. */
  private SendRequest withUniqueKey(SendRequest request) {
    String text = request.propertiesText();
    if (MessageProperties.find(text, MessageProperties.UNIQUE_KEY).isPresent()) {
      return request;
    }
    String named = MessageProperties.append(text, MessageProperties.UNIQUE_KEY, ids.uniqueKey());
    return request.toBuilder().contents(named, request.body()).build();
  }

  void check(SendRequest request) {
    admission.check(request);
  }

  private CompletionStage<SendReceipt> route(
      SendRequest request, TopicConfig topic, Optional<Mutation> record) {
    if (needsForwarding(request, topic)) {
      Optional<CompletionStage<SendReceipt>> forwarded = oneWays.forward(request, topic);
      if (forwarded.isPresent()) {
        return forwarded.get();
      }
    }
    QueueId queue = admission.queueFor(request, topic);
    if (TopicNames.isRetry(topic.name()) && redelivery.isLastAttempt(request)) {
      admission.checkSize(request);
      return redelivery.deadLetter(request);
    }
    return store(admission.admit(request, topic, queue, SendOrigin.CLIENT), record);
  }

  private boolean needsForwarding(SendRequest request, TopicConfig topic) {
    return request.oneWay()
        && CompactionKeys.isKeyElsewhere(topics, topic, request.propertiesText());
  }

  private CompletionStage<SendReceipt> store(AdmittedMessage admitted, Optional<Mutation> record) {
    QueueId queue = admitted.queue();
    if (admitted.scan().isTransactional()
        && !TopicNames.isRetry(queue.topic())
        && !TopicNames.isDeadLetter(queue.topic())) {
      int sizeBytes = admitted.request().body().remaining();
      return transactions
          .prepare(admitted)
          .thenApply(receipt -> {
            counters.sent(queue.topic(), 1, sizeBytes);
            return receipt;
          });
    }
    if (DelayedMessageCanceller.isCancellation(admitted.request(), admitted.scan())) {
      return canceller.cancelTarget(admitted, record);
    }
    Message message = admitted.encode();
    return admitted.isDelayed()
        ? hold(queue, message, admitted.uniqueKey(), admitted.deliverAtMs(), record)
        : append(queue, message, admitted.uniqueKey(), record);
  }

  private CompletionStage<SendReceipt> append(
      QueueId queue, Message message, String key, Optional<Mutation> record) {
    int size = message.size();
    Mutation append = new Mutation.Append(queue, message);
    return messageWriter.write(
        record.isPresent() ? WriteBatch.of(append, record.get()) : WriteBatch.of(append),
        size,
        receipt -> {
          counters.sent(queue.topic(), 1, size);
          return SendReceipts.of(queue.queue(), receipt.outcome(0), key);
        });
  }

  private CompletionStage<SendReceipt> hold(
      QueueId queue, Message message, String key, long deliverAtMs, Optional<Mutation> record) {
    int size = message.size();
    return BrokerExceptions.unwrapped(
        delayed
            .hold(message, key, deliverAtMs, record)
            .thenApply(id -> {
              counters.sent(queue.topic(), 1, size);
              RecallHandle handle =
                  new RecallHandle(queue.topic(), settings.name(), deliverAtMs, key);
              return SendReceipts.ofHeld(queue.queue(), id, key, handle.encode());
            }));
  }

  AppendGroup newGroup() {
    return new AppendGroup(messageWriter, counters);
  }
}
