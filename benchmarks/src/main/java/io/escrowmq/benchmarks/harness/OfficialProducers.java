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

/** A plain and a transactional producer of the official client on one server. Thread-safe. */
public final class OfficialProducers implements AutoCloseable {

  public static final int BODY_BYTES = 1024;

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final Target target;
  private final DefaultMQProducer plain;
  private final TransactionMQProducer transactions;

  public OfficialProducers(Target target) throws Exception {
    this.target = target;
    plain = new DefaultMQProducer("bench-producer", target.signing());
    transactions = new TransactionMQProducer("bench-tx-producer", target.signing());
    transactions.setTransactionListener(new AsTold(LocalTransactionState.COMMIT_MESSAGE));
    for (DefaultMQProducer producer : List.of(plain, transactions)) {
      producer.setRetryTimesWhenSendFailed(0);
      producer.setDefaultTopicQueueNums(8);
      started(producer, target.nameServer());
    }
  }

  /** Starts a producer that shares no connection with another one. */
  public static <P extends DefaultMQProducer> P started(P producer, String nameServer)
      throws MQClientException {
    producer.setNamesrvAddr(nameServer);
    producer.setInstanceName("bench-" + System.nanoTime());
    producer.start();
    return producer;
  }

  public Target target() {
    return target;
  }

  public DefaultMQProducer plain() {
    return plain;
  }

  /**
   * Sends to a new topic until the server takes it and tells clients its queues; one that has just
   * started may need a moment.
   *
   * @return how many messages consumers can read
   */
  public long create(String topic) throws Exception {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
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
   * Makes a consumer group known to every broker of a topic: gRPC clients of RocketMQ need that.
   */
  @SuppressWarnings("deprecation") // In favour of mqadmin's library, for one call.
  public void createGroup(String group, String topic) throws Exception {
    SubscriptionGroupConfig config = new SubscriptionGroupConfig();
    config.setGroupName(group);
    MQClientInstance client = plain.getDefaultMQProducerImpl().getMqClientFactory();
    for (String broker :
        plain.fetchPublishMessageQueues(topic).stream()
            .map(MessageQueue::getBrokerName)
            .collect(Collectors.toSet())) {
      client
          .getMQClientAPIImpl()
          .createSubscriptionGroup(
              client.findBrokerAddressInPublish(broker), config, PATIENCE.toMillis());
    }
  }

  public int send(String topic) throws Exception {
    return acknowledged(plain.send(message(topic)));
  }

  /** Sends a message in a transaction whose local part costs nothing, and commits it. */
  public int sendInTransaction(String topic) throws Exception {
    return acknowledged(
        transactions.sendMessageInTransaction(
            message(topic), LocalTransactionState.COMMIT_MESSAGE));
  }

  /** How many messages of a topic consumers could have read by now. */
  @SuppressWarnings("deprecation") // In favour of mqadmin's library, for one call.
  public long visible(String topic) throws MQClientException {
    long sum = 0;
    for (MessageQueue queue : plain.fetchPublishMessageQueues(topic)) {
      sum += plain.maxOffset(queue);
    }
    return sum;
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
   * A local transaction that costs nothing, so that only messaging is measured; it ends as the one
   * who sends says.
   */
  public record AsTold(LocalTransactionState whenAskedAgain) implements TransactionListener {

    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object end) {
      return (LocalTransactionState) end;
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
      return whenAskedAgain;
    }
  }
}
