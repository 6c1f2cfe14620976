package io.escrowmq.migration;

import io.escrowmq.server.process.ServerProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.rocketmq.client.QueryResult;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.ResponseCode;

/** A server on a migrated store, with official RocketMQ clients that connect to it. */
final class NewServer implements AutoCloseable {

  /** The official client's default timeout of 3 s is too short on a busy machine. */
  private static final int CALL_TIMEOUT_MS = 30_000;

  private final ServerProcess process;
  private final List<DefaultMQPushConsumer> consumers = new ArrayList<>();

  NewServer(Path data, String storage, String... settings) {
    List<String> all = new ArrayList<>(List.of(settings));
    all.add("--escrowmq.storage.type=" + storage);
    process = ServerProcess.start(data, all.toArray(String[]::new));
  }

  ServerProcess process() {
    return process;
  }

  String nameServer() {
    return process.nameServer();
  }

  /** Starts a consumer, and returns the list to which it adds the messages that it receives. */
  List<MessageExt> consume(String group, String topic) throws Exception {
    List<MessageExt> got = new CopyOnWriteArrayList<>();
    consume(group, topic, got::add);
    return got;
  }

  /** Starts a consumer, which calls the listener from several threads. */
  void consume(String group, String topic, Consumer<MessageExt> listener) throws Exception {
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group);
    consumer.setNamesrvAddr(nameServer());
    // Clients with the same instance name would share connections, even those to another server.
    consumer.setInstanceName("new-" + group + "-" + topic + "-" + process.nameServer());
    consumer.setMqClientApiTimeout(CALL_TIMEOUT_MS);
    // By default, the consumer retries a failed route lookup only after 30 s.
    consumer.setPollNameServerInterval(1_000);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              messages.forEach(listener);
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
    consumers.add(consumer);
  }

  static List<String> bodies(List<MessageExt> messages) {
    return messages.stream()
        .map(message -> new String(message.getBody(), StandardCharsets.UTF_8))
        .sorted()
        .toList();
  }

  List<MessageExt> byKey(String topic, String key) throws Exception {
    DefaultMQProducer producer = new DefaultMQProducer("query");
    producer.setNamesrvAddr(nameServer());
    producer.setInstanceName("query-" + key);
    producer.setMqClientApiTimeout(CALL_TIMEOUT_MS);
    producer.start();
    try {
      QueryResult result = producer.queryMessage(topic, key, 10, 0, Long.MAX_VALUE);
      return result.getMessageList();
    } catch (MQClientException e) {
      if (e.getResponseCode() == ResponseCode.NO_MESSAGE) {
        return List.of();
      }
      throw e;
    } finally {
      Thread.ofVirtual().start(producer::shutdown);
    }
  }

  void stop() {
    // Shuts down in the background, because each consumer waits three seconds for one of its
    // threads.
    consumers.forEach(consumer -> Thread.ofVirtual().start(consumer::shutdown));
    consumers.clear();
    process.stop();
  }

  @Override
  public void close() {
    stop();
    process.close();
  }
}
