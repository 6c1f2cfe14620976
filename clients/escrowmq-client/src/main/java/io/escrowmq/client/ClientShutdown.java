package io.escrowmq.client;

import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.remoting.netty.NettyEvent;
import org.apache.rocketmq.remoting.netty.NettyEventType;
import org.apache.rocketmq.remoting.netty.NettyRemotingAbstract;

/**
 * Shuts down official RocketMQ clients without delay. Their shutdown waits for an internal thread
 * that sleeps for up to 3 s unless a connection event occurs, so this class injects such events.
 */
public final class ClientShutdown {

  private static final long WAKE_INTERVAL_MS = 20;

  private ClientShutdown() {}

  /** Shuts down a producer that was started. */
  public static void of(DefaultMQProducer producer) {
    run(
        producer.getDefaultMQProducerImpl().getMqClientFactory().getMQClientAPIImpl(),
        producer::shutdown);
  }

  /** Shuts down a consumer that was started, waiting for messages that are being processed. */
  public static void of(DefaultMQPushConsumer consumer) {
    run(
        consumer.getDefaultMQPushConsumerImpl().getmQClientFactory().getMQClientAPIImpl(),
        consumer::shutdown);
  }

  /**
   * Runs a client's shutdown and waits for it to finish, unless the calling thread is interrupted.
   *
   * @param api gives access to the client's remoting layer, which receives the events
   * @param shutdown the client's own shutdown method
   */
  public static void run(MQClientAPIImpl api, Runnable shutdown) {
    Thread closing = new Thread(shutdown, "escrowmq-shutdown");
    closing.start();
    try {
      while (closing.isAlive()) {
        if (api.getRemotingClient() instanceof NettyRemotingAbstract client) {
          client.putNettyEvent(new NettyEvent(NettyEventType.IDLE, "", null));
        }
        closing.join(WAKE_INTERVAL_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
