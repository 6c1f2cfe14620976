package io.escrowmq.node.names;

import io.escrowmq.broker.topics.QueueSelector;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.ManualSends;
import io.escrowmq.spi.protocol.RepeatableSends;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The send services of a {@link NamedBroker}, which store messages in the queues of that broker
 * name.
 */
final class NamedSendServices implements SendServices {

  private static final QueueSelector ONE_NAME = new QueueSelector(List.of(""));

  private final BrokerServices broker;
  private final QueueNumberMapping queueNumberMapping;
  private final JointServices joint;
  private final AtomicInteger roundRobin = new AtomicInteger();

  NamedSendServices(BrokerServices broker, QueueNumberMapping queueNumberMapping) {
    this.broker = broker;
    this.queueNumberMapping = queueNumberMapping;
    this.joint = new NamedMultiMessageTx(broker, queueNumberMapping, this::toInternal);
  }

  @Override
  public CompletionStage<SendReceipt> send(SendRequest request) {
    return broker.sending().send(toInternal(request)).thenApply(this::toExternal);
  }

  @Override
  public SendPipeline pipeline() {
    SendPipeline internal = broker.sending().pipeline();
    return new SendPipeline() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request) {
        return internal.send(toInternal(request)).thenApply(NamedSendServices.this::toExternal);
      }

      @Override
      public void flush() {
        internal.flush();
      }
    };
  }

  @Override
  public CompletionStage<SendReceipt> sendByHand(SendRequest request) {
    return broker.sending().sendByHand(toInternal(request)).thenApply(this::toExternal);
  }

  @Override
  public void check(SendRequest request) {
    broker.sending().check(request);
  }

  @Override
  public ManualSends manual() {
    return new ManualSends.Keyed() {
      @Override
      public Result sendEach(List<SendRequest> requests, List<SendKey> keys) {
        return broker
            .sending()
            .manual()
            .sendEach(requests.stream().map(NamedSendServices.this::toInternal).toList(), keys);
      }
    };
  }

  /**
   * Idempotency keys are stored by the underlying broker, so a retry under another broker name is
   * also detected.
   */
  @Override
  public CompletionStage<SentOnce> sendOnce(SendRequest request, SendKey key) {
    return broker
        .sending()
        .sendOnce(toInternal(request), key)
        .thenApply(once ->
            once instanceof SentOnce.Stored(SendReceipt receipt, boolean repeated)
                ? new SentOnce.Stored(toExternal(receipt), repeated)
                : once);
  }

  @Override
  public RepeatableSends repeatable() {
    return new RepeatableSends() {
      @Override
      public CompletionStage<SendReceipt> send(SendRequest request, boolean repeated) {
        return broker
            .sending()
            .repeatable()
            .send(toInternal(request), repeated)
            .thenApply(NamedSendServices.this::toExternal);
      }

      @Override
      public CompletionStage<SendReceipt> sendRecordBatches(SendRequest request, boolean repeated) {
        return broker
            .sending()
            .repeatable()
            .sendRecordBatches(toInternal(request), repeated)
            .thenApply(NamedSendServices.this::toExternal);
      }
    };
  }

  @Override
  public CompletionStage<SendReceipt> sendBatch(BatchSendRequest request) {
    return broker
        .sending()
        .sendBatch(new BatchSendRequest(toInternal(request.envelope()), request.entries()))
        .thenApply(this::toExternal);
  }

  @Override
  public CompletionStage<Void> sendBack(SendBackRequest request) {
    return broker.sending().sendBack(request);
  }

  @Override
  public CompletionStage<SendReceipt> reply(SendRequest request) {
    return broker.sending().reply(request);
  }

  @Override
  public CompletionStage<String> recall(String topic, String recallHandle) {
    return broker.sending().recall(topic, recallHandle);
  }

  @Override
  public TransactionServices transactions() {
    return broker.sending().transactions();
  }

  @Override
  public JointServices multiMessageTransactions() {
    return joint;
  }

  /** Translates a request for the underlying broker. */
  SendRequest toInternal(SendRequest request) {
    // If the send creates the topic, each broker name gets the requested number of queues.
    int queuesOfNewTopic = request.defaultTopicQueues() * queueNumberMapping.count();
    return request.toBuilder()
        .newTopic(request.defaultTopic(), queuesOfNewTopic)
        .queue(innerQueue(request))
        .build();
  }

  /**
   * Returns the queue number in the underlying broker. If the producer has not chosen a queue,
   * chooses among the queues of this broker name.
   */
  private int innerQueue(SendRequest request) {
    if (request.topic().equals(SagaDesk.TOPIC)
        && broker.topics().route(request.topic()).filter(NamedTopics::isShared).isPresent()) {
      return 0;
    }
    if (request.queue() >= 0) {
      return queueNumberMapping.toInternal(request.queue());
    }
    TopicConfig share =
        broker.topics().route(request.topic()).map(queueNumberMapping::toExternal).orElse(null);
    if (share == null || share.writeQueues() == 0 || isLeftToBroker(request, share)) {
      return request.queue();
    }
    return queueNumberMapping.toInternal(
        ONE_NAME
            .select(share, request.propertiesText(), QueueSelector.ANY_QUEUE)
            .orElseGet(() -> Math.floorMod(roundRobin.getAndIncrement(), share.writeQueues())));
  }

  /**
   * A compaction key has one queue under all names, and a misplaced priority is rejected only
   * without a queue.
   */
  private static boolean isLeftToBroker(SendRequest request, TopicConfig topic) {
    return TopicAttributes.isCompacted(topic)
        || (!TopicAttributes.isPriorityTopic(topic)
            && PropertyNames.priority(request.propertiesText()).isPresent());
  }

  private SendReceipt toExternal(SendReceipt receipt) {
    return new SendReceipt(
        queueNumberMapping.toExternal(receipt.queue()),
        receipt.queueOffset(),
        receipt.positions(),
        receipt.uniqueKey(),
        receipt.recallHandle());
  }
}
