package io.escrowmq.clienttests.protocols;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;

/** The official client of the remoting protocol. */
record RemotingProtocol() implements ProtocolUnderTest {

  static final String ID = "remoting";

  private static final int CALL_TIMEOUT_MS = 20_000;

  @Override
  public String id() {
    return ID;
  }

  @Override
  public Sender sender(ServerUnderTest server, Login login) throws Exception {
    return new RemotingSender(server, login);
  }

  @Override
  public AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox)
      throws Exception {
    DefaultMQPushConsumer consumer =
        configured(
            new DefaultMQPushConsumer(
                wish.consumerGroup(), signed(login), new AllocateMessageQueueAveragely()),
            server);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setConsumeThreadMin(4);
    consumer.setConsumeThreadMax(4);
    consumer.subscribe(wish.topic(), "*");
    if (wish.inOrder()) {
      consumer.registerMessageListener(
          (MessageListenerOrderly)
              (messages, _) -> {
                messages.forEach(message -> inbox.accept(plain(message)));
                return ConsumeOrderlyStatus.SUCCESS;
              });
    } else {
      consumer.registerMessageListener(
          (MessageListenerConcurrently)
              (messages, _) -> {
                messages.forEach(message -> inbox.accept(plain(message)));
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
              });
    }
    consumer.start();
    return () -> shutdown(consumer::shutdown);
  }

  private static PlainMessage plain(MessageExt message) {
    Map<String, String> own = new HashMap<>(message.getProperties());
    own.keySet().removeIf(PropertyNames::isSystem);
    String keys = message.getKeys();
    return new PlainMessage(
        message.getTopic(),
        ByteBuffer.wrap(message.getBody()),
        message.getTags() == null ? "" : message.getTags(),
        keys == null ? List.of() : List.of(keys.split(" ")),
        message.getProperties().getOrDefault(PropertyNames.ORDERING_KEY, ""),
        0,
        own);
  }

  static RPCHook signed(Login login) {
    return new AclClientRPCHook(new SessionCredentials(login.user(), login.secret()));
  }

  static <T extends ClientConfig> T configured(T client, ServerUnderTest server) {
    client.setNamesrvAddr(RemotingAdmin.text(server.address("nameServer")));
    client.setInstanceName(UUID.randomUUID().toString());
    client.setMqClientApiTimeout(CALL_TIMEOUT_MS);
    client.setPollNameServerInterval(1_000);
    return client;
  }

  /**
   * Runs in the background, because a client's shutdown waits several seconds for one of its
   * threads.
   */
  static void shutdown(Runnable shutdown) {
    Thread.ofVirtual().name("client-shutdown").start(shutdown);
  }
}
