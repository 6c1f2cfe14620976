package io.escrowmq.crash;

import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;

/**
 * Raises the request timeouts of the official clients. Their default of 3 s is too short on a busy
 * machine, especially just after a server has started.
 */
public final class CallTimeouts {

  private static final int AWAIT_TIMEOUT_MS = 20_000;

  private CallTimeouts() {}

  /** Raises the timeouts of all requests. Call this method before the client starts. */
  @SuppressWarnings("deprecation") // The deprecated pull consumer has a separate timeout.
  public static void lengthen(ClientConfig client) {
    client.setMqClientApiTimeout(AWAIT_TIMEOUT_MS);
    if (client instanceof DefaultMQProducer producer) {
      producer.setSendMsgTimeout(AWAIT_TIMEOUT_MS);
    }
    if (client instanceof DefaultMQPullConsumer consumer) {
      consumer.setConsumerPullTimeoutMillis(AWAIT_TIMEOUT_MS);
    }
  }
}
