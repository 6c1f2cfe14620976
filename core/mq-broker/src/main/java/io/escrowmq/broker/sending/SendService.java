package io.escrowmq.broker.sending;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.messages.RecallHandle;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.ManualSends;
import io.escrowmq.spi.protocol.RepeatableSends;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.MultiMessageCoordinator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The send path. Runs on the caller's thread, usually an event loop: validates the message, scans
 * its properties once, encodes it and submits it to the store. The topic and properties determine
 * the destination: a queue, a hold until the delivery time, the transaction coordinator, or the
 * dead-letter topic.
 */
public final class SendService implements SendServices {

  /**
   * The {@code number} of a {@code SendKey} that is built from a message's unique key. The value
   * distinguishes such keys from the idempotency keys that applications choose, whose numbers start
   * at 0.
   */
  private static final int UNIQUE_KEY_NUMBER = -1;

  private final Dependencies dependencies;
  private final MessageAdmission admission;
  private final BrokerSettings settings;
  private final JointServices joint;
  private final RecordBatchSender batches;

  public SendService(
      Dependencies dependencies, BrokerSettings settings, MultiMessageCoordinator joint) {
    this.dependencies = dependencies;
    this.admission = dependencies.admission();
    this.settings = settings;
    this.batches = new RecordBatchSender(dependencies, settings.limits().maxMessageBytes());
    this.joint =
        new MultiMessageTxService(
            joint, admission, dependencies.admissionControl(), dependencies.counters());
  }

  /** The components of the send path. */
  public record Dependencies(
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      GroupTable groups,
      MessageWriter messageWriter,
      MessageAdmission admission,
      IdGenerator ids,
      DelayedMessageWriter delayed,
      DelayedMessageCanceller canceller,
      IdempotentMessageWriter keyed,
      SendDeduplicator deduplicator,
      TransactionService transactions,
      RedeliveryService redelivery,
      ReplyForwarder replies,
      StoredAuditLog audit,
      BrokerCounters counters) {}

  @Override
  public CompletionStage<SendReceipt> send(SendRequest request) {
    return BrokerExceptions.translateStage(() -> send(request, Optional.empty()));
  }

  /**
   * Returns a pipeline whose sends share one write, if the engine stores record batches. Such an
   * engine never rejects a message for its content. Other engines get one write for each send,
   * because a database may reject one row, which would fail the other messages too.
   */
  @Override
  public SendPipeline pipeline() {
    if (!batches.supportsRecordBatches()) {
      return this::send;
    }
    AppendGroup group = new AppendGroup(dependencies.messageWriter(), dependencies.counters());
    return new SendPipeline() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request) {
        return BrokerExceptions.translateStage(() -> sendInGroup(request, group));
      }

      @Override
      public void flush() {
        group.flush();
      }
    };
  }

  /**
   * Adds a plain message to the {@code AppendGroup}. For any other message, flushes the collected
   * messages first to keep the order, and then writes the message separately.
   */
  private CompletionStage<SendReceipt> sendInGroup(SendRequest request, AppendGroup group) {
    dependencies.admissionControl().checkOpen();
    TopicConfig topic = dependencies.topics().find(request.topic());
    if (topic == null || TopicNames.isRetry(topic.name())) {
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

  @Override
  public CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return BrokerExceptions.translateStage(() -> {
      SendRequest named = withUniqueKey(request);
      String key =
          MessageProperties.find(named.propertiesText(), MessageProperties.UNIQUE_KEY).orElse("");
      Map<String, ?> details = Map.of("key", key, "bytes", request.body().remaining());
      return send(
          named,
          Optional.of(
              dependencies.audit().record("message.send", request.topic(), Map.of(), details)));
    });
  }

  @Override
  public ManualSends manual() {
    return new ManualSends.Keyed() {
      @Override
      public Result sendEach(List<SendRequest> requests, List<SendKey> keys) {
        dependencies.admissionControl().checkOpen();
        return new ManualSender(SendService.this, dependencies.audit()).sendEach(requests, keys);
      }
    };
  }

  /** Ensures that the request has a unique key, which links the audit record to the message. */
  private SendRequest withUniqueKey(SendRequest request) {
    String text = request.propertiesText();
    if (MessageProperties.find(text, MessageProperties.UNIQUE_KEY).isPresent()) {
      return request;
    }
    String named =
        MessageProperties.append(
            text, MessageProperties.UNIQUE_KEY, dependencies.ids().uniqueKey());
    return request.toBuilder().contents(named, request.body()).build();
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

  @Override
  public CompletionStage<SentOnce> sendOnce(SendRequest request, SendKey key) {
    return dependencies
        .admissionControl()
        .serve(() -> dependencies.keyed().send(request, key, SendOrigin.KEYED));
  }

  @Override
  public RepeatableSends repeatable() {
    return new RepeatableSends() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request, boolean repeated) {
        return sendRepeatable(request, repeated);
      }

      @Override
      public CompletionStage<SendReceipt> sendRecordBatches(SendRequest request, boolean repeated) {
        return BrokerExceptions.translateStage(() -> batches.sendRecordBatches(request, repeated));
      }
    };
  }

  private CompletionStage<SendReceipt> sendRepeatable(SendRequest request, boolean repeated) {
    return BrokerExceptions.translateStage(() -> {
      dependencies.admissionControl().checkOpen();
      admission.checkSize(request);
      PropertyScan scan = PropertyScan.sentBy(request.producerGroup(), request.propertiesText());
      String key = SendDeduplicator.requireKey(scan.uniqueKey);
      if (scan.isTransactional()) {
        // A half message needs no deduplication here. Its transaction handle is derived from the
        // message, so a retry is held only once.
        return send(request);
      }
      if (scan.hasDelay()) { // a held message is not in the index, so deduplicate by hold id
        return BrokerExceptions.unwrapped(
            sendOnce(request, new SendKey("", key, UNIQUE_KEY_NUMBER))
                .thenApply(SentOnce::receiptOrRefusal));
      }
      return dependencies
          .admissionControl()
          .track(() -> dependencies.deduplicator().send(request, key, repeated, this::send));
    });
  }

  @Override
  public CompletionStage<SendReceipt> sendBatch(BatchSendRequest request) {
    return BrokerExceptions.translateStage(() -> batches.sendBatch(request));
  }

  @Override
  public CompletionStage<Void> sendBack(SendBackRequest request) {
    return dependencies.admissionControl().serve(() -> dependencies.redelivery().sendBack(request));
  }

  @Override
  public CompletionStage<SendReceipt> reply(SendRequest request) {
    return BrokerExceptions.translateStage(() -> {
      dependencies.admissionControl().checkOpen();
      admission.checkSize(request);
      return dependencies.replies().forward(request);
    });
  }

  @Override
  public CompletionStage<String> recall(String topic, String recallHandle) {
    return dependencies
        .admissionControl()
        .serve(() -> {
          RecallHandle handle = RecallHandle.decode(recallHandle);
          if (!handle.topic().equals(topic)) {
            throw new BrokerException(
                ErrorCode.ILLEGAL_OPERATION,
                "the recall handle is for topic " + handle.topic() + ", not " + topic,
                "Recall with the topic that the message was sent to.");
          }
          return dependencies.delayed().recall(handle);
        });
  }

  @Override
  public TransactionServices transactions() {
    return dependencies.transactions();
  }

  @Deprecated
  @Override
  public JointServices joint() {
    return joint;
  }

  private CompletionStage<SendReceipt> route(
      SendRequest request, TopicConfig topic, Optional<Mutation> record) {
    QueueId queue = admission.queueFor(request, topic);
    if (TopicNames.isRetry(topic.name()) && dependencies.redelivery().isLastAttempt(request)) {
      admission.checkSize(request);
      return dependencies.redelivery().deadLetter(request);
    }
    return store(admission.admit(request, topic, queue, SendOrigin.CLIENT), record);
  }

  private CompletionStage<SendReceipt> store(AdmittedMessage admitted, Optional<Mutation> record) {
    QueueId queue = admitted.queue();
    if (admitted.scan().isTransactional()
        && !TopicNames.isRetry(queue.topic())
        && !TopicNames.isDeadLetter(queue.topic())) {
      int sizeBytes = admitted.request().body().remaining();
      return dependencies
          .transactions()
          .prepare(admitted)
          .thenApply(receipt -> {
            dependencies.counters().sent(queue.topic(), 1, sizeBytes);
            return receipt;
          });
    }
    if (DelayedMessageCanceller.isCancellation(admitted.request(), admitted.scan())) {
      return dependencies.canceller().cancelTarget(admitted, record);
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
    return dependencies
        .messageWriter()
        .write(
            record.isPresent() ? WriteBatch.of(append, record.get()) : WriteBatch.of(append),
            size,
            receipt -> {
              dependencies.counters().sent(queue.topic(), 1, size);
              return SendReceipts.of(queue.queue(), receipt.outcome(0), key);
            });
  }

  private CompletionStage<SendReceipt> hold(
      QueueId queue, Message message, String key, long deliverAtMs, Optional<Mutation> record) {
    int size = message.size();
    return BrokerExceptions.unwrapped(
        dependencies
            .delayed()
            .hold(message, key, deliverAtMs, record)
            .thenApply(id -> {
              dependencies.counters().sent(queue.topic(), 1, size);
              RecallHandle handle =
                  new RecallHandle(queue.topic(), settings.name(), deliverAtMs, key);
              return SendReceipts.ofHeld(queue.queue(), id, key, handle.encode());
            }));
  }
}
