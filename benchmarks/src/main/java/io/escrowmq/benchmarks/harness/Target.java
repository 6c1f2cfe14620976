package io.escrowmq.benchmarks.harness;

import io.escrowmq.server.process.Signals;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;
import org.jspecify.annotations.Nullable;

/**
 * A server to measure.
 *
 * @param name what the figures are headed with
 * @param nameServer what clients are configured with, {@code host:port}
 * @param grpc what gRPC clients are configured with; empty if it has no such port
 * @param pid number of the process that takes messages, if it is a child of ours
 * @param signing what clients sign their requests with, null if the server asks nobody
 */
public record Target(
    String name, String nameServer, String grpc, Optional<Long> pid, @Nullable RPCHook signing) {

  /** Starts an official client that reads a topic from its first message, 32 at a time. */
  public DefaultMQPushConsumer consumer(String topic, Consumer<List<MessageExt>> listener)
      throws MQClientException {
    String unique = "bench-consumer-" + System.nanoTime();
    DefaultMQPushConsumer consumer =
        new DefaultMQPushConsumer(unique, signing, new AllocateMessageQueueAveragely());
    consumer.setNamesrvAddr(nameServer);
    consumer.setInstanceName(unique);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setConsumeMessageBatchMaxSize(32);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, _) -> {
              listener.accept(messages);
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
    return consumer;
  }

  /** CPU time its process has used so far; zero if it is not known. */
  public Duration cpu() {
    return pid.flatMap(ProcessHandle::of)
        .flatMap(process -> process.info().totalCpuDuration())
        .orElse(Duration.ZERO);
  }

  /** Lets it stand still while another one is measured. */
  public void pause() {
    pid.ifPresent(Signals::pause);
  }

  public void resume() {
    pid.ifPresent(Signals::resume);
  }
}
