package io.escrowmq.benchmarks.harness;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.factory.MQClientInstance;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;

/**
 * A plain and a transactional producer of the official client, connected to one server.
 * Thread-safe.
 */
public final class OfficialProducers implements AutoCloseable {

  public static final int BODY_BYTES = 1024;

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final BenchmarkTarget target;
  private final DefaultMQProducer plain;
  private final TransactionMQProducer transactions;

  public OfficialProducers(BenchmarkTarget target) throws Exception {
    this.target = target;
    plain = new DefaultMQProducer("bench-producer", target.signing());
    transactions = new TransactionMQProducer("bench-tx-producer", target.signing());
    transactions.setTransactionListener(
        new FixedOutcomeListener(LocalTransactionState.COMMIT_MESSAGE));
    for (DefaultMQProducer producer : List.of(plain, transactions)) {
      producer.setRetryTimesWhenSendFailed(0);
      producer.setDefaultTopicQueueNums(8);
      started(producer, target.nameServer());
    }
  }

  /** Starts a producer that does not share connections with other producers. */
  public static <P extends DefaultMQProducer> P started(P producer, String nameServer)
      throws MQClientException {
    producer.setNamesrvAddr(nameServer);
    producer.setInstanceName("bench-" + System.nanoTime());
    producer.start();
    return producer;
  }

  public void setSendTimeout(Duration timeout) {
    plain.setSendMsgTimeout((int) timeout.toMillis());
    transactions.setSendMsgTimeout((int) timeout.toMillis());
  }

  public BenchmarkTarget target() {
    return target;
  }

  public DefaultMQProducer plain() {
    return plain;
  }

  /**
   * Sends to a new topic until the server accepts the message and publishes the topic's queues. A
   * newly started server may need a moment for this.
   *
   * @return the number of messages that are visible to consumers
   */
  public long create(String topic) throws Exception {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        send(topic);
        return visible(topic);
      } catch (MQClientException | MQBrokerException notYet) {
        if (System.nanoTime() > deadline) {
          throw notYet;
        }
        TimeUnit.MILLISECONDS.sleep(50);
      }
    }
  }

  /**
   * Creates a consumer group on every broker of a topic, which RocketMQ requires for gRPC clients.
   */
  public void createGroup(String group, String topic) throws Exception {
    SubscriptionGroupConfig config = new SubscriptionGroupConfig();
    config.setGroupName(group);
    MQClientInstance client = clientOf(plain);
    for (String broker :
        plain.fetchPublishMessageQueues(topic).stream()
            .map(MessageQueue::getBrokerName)
            .collect(Collectors.toSet())) {
      client
          .getMQClientAPIImpl()
          .createSubscriptionGroup(
              client.findBrokerAddressInPublish(broker), config, TIMEOUT.toMillis());
    }
  }

  public int send(String topic) throws Exception {
    return acknowledged(plain.send(message(topic)));
  }

  /** Sends and commits a transactional message with an empty local transaction. */
  public int sendInTransaction(String topic) throws Exception {
    return acknowledged(
        transactions.sendMessageInTransaction(
            message(topic), LocalTransactionState.COMMIT_MESSAGE));
  }

  /** Returns the number of messages in a topic that are visible to consumers. */
  public long visible(String topic) throws MQClientException {
    return sumOfEndOffsets(plain, topic);
  }

  /** Returns the sum of the end offsets of a topic's queues. */
  @SuppressWarnings("deprecation") // The replacement is mqadmin's library, which this module lacks.
  public static long sumOfEndOffsets(DefaultMQProducer producer, String topic)
      throws MQClientException {
    long sum = 0;
    for (MessageQueue queue : producer.fetchPublishMessageQueues(topic)) {
      sum += producer.maxOffset(queue);
    }
    return sum;
  }

  /** Returns the client behind a started producer, through which admin requests can be sent. */
  @SuppressWarnings("deprecation") // The replacement is mqadmin's library, which this module lacks.
  public static MQClientInstance clientOf(DefaultMQProducer producer) {
    return producer.getDefaultMQProducerImpl().getMqClientFactory();
  }

  public static Message message(String topic) {
    return new Message(topic, "tag", new byte[BODY_BYTES]);
  }

  public static int acknowledged(SendResult result) {
    if (result.getSendStatus() != SendStatus.SEND_OK) {
      throw new IllegalStateException("not acknowledged: " + result);
    }
    return 1;
  }

  @Override
  public void close() {
    plain.shutdown();
    transactions.shutdown();
  }

  /**
   * A listener with an empty local transaction, so that only messaging is measured. The sender
   * passes the outcome as the transaction argument.
   */
  public record FixedOutcomeListener(LocalTransactionState checkBackOutcome)
      implements TransactionListener {

    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object end) {
      return (LocalTransactionState) end;
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
      return checkBackOutcome;
    }
  }
}
