package io.escrowmq.crash;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyContext;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.MQClientManager;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.netty.NettySystemConfig;

/**
 * A push consumer that records, for each broker, the send time of the newest message received. It
 * refreshes routes and sends heartbeats every second instead of every 30 s, because the official
 * client has no other way to learn a broker's new address.
 */
final class ContinuingConsumer implements AutoCloseable, MessageListenerConcurrently {

  static final String GROUP = "crash-continuing";

  /** Twice the interval of the heartbeats. */
  private static final int MAX_IDLE_SECONDS = 2;

  private final DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(GROUP);
  private final Map<String, Long> newestBornMs = new ConcurrentHashMap<>();
  private final Set<String> seen = ConcurrentHashMap.newKeySet();
  private final AtomicLong again = new AtomicLong();

  ContinuingConsumer(String nameServers) throws MQClientException {
    this(nameServers, NettySystemConfig.clientChannelMaxIdleTimeSeconds);
  }

  /**
   * Returns a consumer that closes silent connections. The client gives a pull 30 s, and ends it
   * sooner only by closing its connection. A heartbeat's timeout does that, but a paused server's
   * address gets no heartbeat after the route has changed.
   */
  static ContinuingConsumer forPausedServers(String nameServers) throws MQClientException {
    return new ContinuingConsumer(nameServers, MAX_IDLE_SECONDS);
  }

  private ContinuingConsumer(String nameServers, int maxIdleSeconds) throws MQClientException {
    consumer.setNamesrvAddr(nameServers);
    consumer.setInstanceName("continuing-" + System.nanoTime());
    consumer.setPollNameServerInterval(1000);
    consumer.setHeartbeatBrokerInterval(1000);
    consumer.subscribe(MixedLoad.PLAIN, "*");
    consumer.setMessageListener(this);
    MQClientManager.getInstance()
        .getOrCreateMQClientInstance(consumer)
        .getNettyClientConfig()
        .setClientChannelMaxIdleTimeSeconds(maxIdleSeconds);
    // The request timeout keeps its default, because each request to a paused server takes that
    // long.
    consumer.start();
  }

  @Override
  public ConsumeConcurrentlyStatus consumeMessage(
      List<MessageExt> messages, ConsumeConcurrentlyContext context) {
    for (MessageExt message : messages) {
      newestBornMs.merge(
          context.getMessageQueue().getBrokerName(), message.getBornTimestamp(), Math::max);
      if (!seen.add(message.getKeys())) {
        again.incrementAndGet();
      }
    }
    return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
  }

  /** Returns the number of brokers that have delivered a message sent after the given time. */
  int brokersSince(long momentMs) {
    return (int) newestBornMs.values().stream().filter(bornMs -> bornMs > momentMs).count();
  }

  /** Returns the send time of each broker's newest message, for failure messages. */
  String state() {
    return newestBornMs.toString();
  }

  /** Returns the keys of the received messages. */
  Set<String> keys() {
    return seen;
  }

  /** Returns the number of distinct messages received. */
  long consumed() {
    return seen.size();
  }

  /** Returns the number of duplicate deliveries. */
  long again() {
    return again.get();
  }

  @Override
  public void close() {
    Shutdown.start(consumer::shutdown);
  }
}
