package io.escrowmq.crash;

import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;

/**
 * How long an official client waits for an answer: its own 3 s are too short for a machine that
 * does much else, above all right after a server's start.
 */
public final class CallTimeouts {

  private static final int AWAIT_TIMEOUT_MS = 20_000;

  private CallTimeouts() {}

  /** For all calls of a client that has not started. */
  @SuppressWarnings("deprecation") // The classic pull consumer has a time-out of its own.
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
