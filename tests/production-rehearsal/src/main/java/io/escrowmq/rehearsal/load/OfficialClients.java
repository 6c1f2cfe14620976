package io.escrowmq.rehearsal.load;

import io.escrowmq.rehearsal.site.Cleanup;
import io.escrowmq.rehearsal.site.Site;
import java.io.IOException;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.springframework.beans.BeanWrapperImpl;

/**
 * Starts producers and consumers of Apache RocketMQ's client with the guide's settings. Each group
 * has the name of its topic.
 */
final class OfficialClients {
  private final AclClientRPCHook login;
  private final Map<String, String> properties;
  private final Cleanup cleanup;

  OfficialClients(Site site, Cleanup cleanup) throws IOException {
    site.applications().properties("official-system-properties").forEach(System::setProperty);
    this.properties = site.applications().properties("official-client-properties");
    this.login =
        new AclClientRPCHook(new SessionCredentials("cards", site.secrets().value("CARDS_SECRET")));
    this.cleanup = cleanup;
  }

  TransactionMQProducer startProducer(String topic) throws MQClientException {
    TransactionMQProducer producer = new TransactionMQProducer(topic, login);
    configure(producer);
    // A retry on another shard can store a second copy, which would hide a duplicate by the broker.
    producer.setRetryTimesWhenSendFailed(0);
    producer.start();
    cleanup.<AutoCloseable>add(producer::shutdown);
    return producer;
  }

  void startConsumer(String topic, boolean ordered, Consumer<MessageExt> listener)
      throws MQClientException {
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(topic, login);
    configure(consumer);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe(topic, "*");
    if (ordered) {
      consumer.registerMessageListener(
          (MessageListenerOrderly)
              (messages, _) -> {
                messages.forEach(listener);
                return ConsumeOrderlyStatus.SUCCESS;
              });
    } else {
      consumer.registerMessageListener(
          (MessageListenerConcurrently)
              (messages, _) -> {
                messages.forEach(listener);
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
              });
    }
    consumer.start();
    cleanup.<AutoCloseable>add(consumer::shutdown);
  }

  private void configure(ClientConfig client) {
    // Clients with the same instance name share connections and threads.
    client.setInstanceName("cards");
    new BeanWrapperImpl(client).setPropertyValues(properties);
  }
}
