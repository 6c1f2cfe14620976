package io.escrowmq.clienttests;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.remoting.RPCHook;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Makes clients and names for one test, and shuts the clients down after it. Names are unique, so
 * that tests can run at the same time, and again on the same server.
 */
final class TestClients implements BeforeEachCallback, AfterEachCallback {
  private static final String RUN = UUID.randomUUID().toString().substring(0, 8);
  private static final AtomicInteger COUNTER = new AtomicInteger();

  /** The interval of route refreshes and heartbeats. The clients' default is 30 s. */
  private static final int PERIOD_MS = 1_000;

  /** The timeout of a request. The client's default of 3 s is too short on a busy machine. */
  private static final int CALL_TIMEOUT_MS = 20_000;

  private static final String UNNAMED = "DEFAULT";

  private final ServerFixture server;
  private final Deque<Runnable> shutdowns = new ArrayDeque<>();
  private DefaultMQProducer producer;

  TestClients(ServerFixture server) {
    this.server = server;
  }

  @Override
  public void beforeEach(ExtensionContext context) throws MQClientException {
    producer = start(new DefaultMQProducer(name("producers")));
  }

  /**
   * Shuts the clients down in the background, because each waits up to three seconds for one of its
   * threads.
   */
  @Override
  public void afterEach(ExtensionContext context) {
    while (!shutdowns.isEmpty()) {
      Thread.ofVirtual().name("client-shutdown").start(shutdowns.removeLast());
    }
  }

  /** A name that nothing else uses. */
  String name(String purpose) {
    return purpose + "-" + RUN + "-" + COUNTER.incrementAndGet();
  }

  /** A new topic with this many queues. */
  String topic(int queues) {
    String topic = name("topic");
    try {
      ClientLine.createTopic(producer, topic, queues);
    } catch (MQClientException e) {
      throw new AssertionError("cannot create topic " + topic, e);
    }
    return topic;
  }

  /** Returns the test's default producer. */
  DefaultMQProducer producer() {
    return producer;
  }

  DefaultMQProducer start(DefaultMQProducer client) throws MQClientException {
    configure(client);
    client.setSendMsgTimeout(CALL_TIMEOUT_MS);
    client.start();
    // Creating topics and looking up offsets have a timeout of their own.
    client
        .getDefaultMQProducerImpl()
        .getMqClientFactory()
        .getMQAdminImpl()
        .setTimeoutMillis(CALL_TIMEOUT_MS);
    shutdowns.addLast(client::shutdown);
    return client;
  }

  TransactionMQProducer transactionProducer(String group, TransactionListener listener)
      throws MQClientException {
    TransactionMQProducer client = new TransactionMQProducer(group);
    client.setTransactionListener(listener);
    start(client);
    return client;
  }

  /** A push consumer that starts with the first message; not started yet. */
  DefaultMQPushConsumer pushConsumer(String group) {
    return pushConsumer(group, null);
  }

  /** Creates a push consumer with a hook that signs its requests. */
  DefaultMQPushConsumer pushConsumer(String group, RPCHook hook) {
    DefaultMQPushConsumer client =
        new DefaultMQPushConsumer(group, hook, new AllocateMessageQueueAveragely());
    client.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    client.setConsumeThreadMin(4);
    client.setConsumeThreadMax(4);
    // Otherwise the shutdown does not wait for the last message, and does not commit its offset.
    client.setAwaitTerminationMillisWhenShutdown(CALL_TIMEOUT_MS);
    return client;
  }

  DefaultMQPushConsumer start(DefaultMQPushConsumer client) throws MQClientException {
    configure(client);
    client.start();
    shutdowns.addLast(client::shutdown);
    return client;
  }

  DefaultLitePullConsumer start(DefaultLitePullConsumer client) throws MQClientException {
    configure(client);
    client.setPullThreadNums(2);
    client.start();
    shutdowns.addLast(client::shutdown);
    return client;
  }

  DefaultMQPullConsumer start(DefaultMQPullConsumer client) throws MQClientException {
    configure(client);
    client.start();
    shutdowns.addLast(client::shutdown);
    return client;
  }

  /** Starts a consumer in a new group that receives all messages of the topic. */
  Inbox inbox(String topic) throws MQClientException {
    return inbox(topic, "*");
  }

  /** Starts a consumer in a new group that receives the topic's messages with one of these tags. */
  Inbox inbox(String topic, String tags) throws MQClientException {
    return inbox(name("inbox"), topic, tags);
  }

  /** Starts a member of the group that receives the topic's messages with one of these tags. */
  Inbox inbox(String group, String topic, String tags) throws MQClientException {
    return inbox(group, topic, tags, null);
  }

  /** Starts a member of the group, with a hook that sees the consumer's requests. */
  Inbox inbox(String group, String topic, String tags, RPCHook hook) throws MQClientException {
    Inbox inbox = new Inbox();
    DefaultMQPushConsumer consumer = pushConsumer(group, hook);
    consumer.subscribe(topic, tags);
    consumer.registerMessageListener(inbox);
    start(consumer);
    return inbox;
  }

  /**
   * Sets the name server address, and an instance name if the client has none. {@code start} also
   * does this.
   */
  void configure(ClientConfig client) {
    client.setNamesrvAddr(server.nameServer());
    if (client.getInstanceName().equals(UNNAMED)) {
      client.setInstanceName(name("instance"));
    }
    client.setHeartbeatBrokerInterval(PERIOD_MS);
    client.setPollNameServerInterval(PERIOD_MS);
    client.setMqClientApiTimeout(CALL_TIMEOUT_MS);
  }
}
