package io.escrowmq.client;

import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.remoting.netty.NettyEvent;
import org.apache.rocketmq.remoting.netty.NettyEventType;
import org.apache.rocketmq.remoting.netty.NettyRemotingAbstract;

/**
 * Shuts official clients down at once. They wait for a thread of theirs that sleeps up to 3 s
 * unless something happens on a connection: this lets something happen.
 */
public final class ClientShutdown {

  private static final long WAKE_MS = 20;

  private ClientShutdown() {}

  /** Shuts down a producer that was started. */
  public static void of(DefaultMQProducer producer) {
    run(
        producer.getDefaultMQProducerImpl().getMqClientFactory().getMQClientAPIImpl(),
        producer::shutdown);
  }

  /** Shuts down a consumer that was started; waits for messages that are being worked on. */
  public static void of(DefaultMQPushConsumer consumer) {
    run(
        consumer.getDefaultMQPushConsumerImpl().getmQClientFactory().getMQClientAPIImpl(),
        consumer::shutdown);
  }

  /**
   * Waits until it is done, unless the thread is interrupted.
   *
   * @param api the client's
   * @param shutdown its own way to end
   */
  public static void run(MQClientAPIImpl api, Runnable shutdown) {
    Thread closing = new Thread(shutdown, "escrowmq-shutdown");
    closing.start();
    try {
      while (closing.isAlive()) {
        if (api.getRemotingClient() instanceof NettyRemotingAbstract client) {
          client.putNettyEvent(new NettyEvent(NettyEventType.IDLE, "", null));
        }
        closing.join(WAKE_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
