package io.escrowmq.benchmarks.harness;

import io.escrowmq.server.process.ProcessSignals;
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
 * A server under test.
 *
 * @param name the heading for its results
 * @param nameServer the name server address for clients, as {@code host:port}
 * @param grpc the address for gRPC clients, or empty if the server has no gRPC port
 * @param pid the ID of the broker process, if the benchmark started it
 * @param signing the hook with which clients sign requests, or null if the server does not require
 *     authentication
 */
public record BenchmarkTarget(
    String name, String nameServer, String grpc, Optional<Long> pid, @Nullable RPCHook signing) {

  /**
   * Starts an official push consumer that reads a topic from its first message, in batches of 32.
   */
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

  /** Returns the CPU time that the server process has used so far, or zero if it is unknown. */
  public Duration cpu() {
    return pid.flatMap(ProcessHandle::of)
        .flatMap(process -> process.info().totalCpuDuration())
        .orElse(Duration.ZERO);
  }

  /** Suspends the server process while another server is measured. */
  public void pause() {
    pid.ifPresent(ProcessSignals::pause);
  }

  public void resume() {
    pid.ifPresent(ProcessSignals::resume);
  }
}
