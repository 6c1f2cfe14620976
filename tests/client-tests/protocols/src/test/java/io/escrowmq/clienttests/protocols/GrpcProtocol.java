package io.escrowmq.clienttests.protocols;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.MessageKind;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;

/** The official client of the gRPC protocol. */
record GrpcProtocol() implements ProtocolUnderTest {

  static final String ID = "grpc";
  static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();

  @Override
  public String id() {
    return ID;
  }

  @Override
  public Map<MessageKind, String> cannotSend() {
    return Map.of(MessageKind.BATCHED, "its official client sends one message at a time");
  }

  @Override
  public Sender sender(ServerUnderTest server, Login login) throws Exception {
    return new GrpcSender(configuration(server, login));
  }

  @Override
  public AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox)
      throws Exception {
    if (wish.inOrder()) {
      try (RemotingAdmin admin = new RemotingAdmin(server)) {
        admin.createOrderedGroup(wish.consumerGroup());
      }
    }
    PushConsumer consumer =
        PROVIDER
            .newPushConsumerBuilder()
            .setClientConfiguration(configuration(server, login))
            .setConsumerGroup(wish.consumerGroup())
            .setSubscriptionExpressions(Map.of(wish.topic(), FilterExpression.SUB_ALL))
            .setConsumptionThreadCount(4)
            .setMessageListener(message -> {
              inbox.accept(plain(message));
              return ConsumeResult.SUCCESS;
            })
            .build();
    // Close in the background, because closing waits 20 s for the consumer's long poll.
    return () -> Thread.ofVirtual().start(() -> close(consumer));
  }

  static void close(PushConsumer consumer) {
    try {
      consumer.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static PlainMessage plain(MessageView message) {
    return new PlainMessage(
        message.getTopic(),
        message.getBody(),
        message.getTag().orElse(""),
        List.copyOf(message.getKeys()),
        message.getMessageGroup().orElse(""),
        0,
        message.getProperties());
  }

  /** Returns the default configuration, which uses TLS and trusts any certificate. */
  static ClientConfiguration configuration(ServerUnderTest server, Login login) {
    return ClientConfiguration.newBuilder()
        .setEndpoints(RemotingAdmin.text(server.address(ID)))
        .setRequestTimeout(Duration.ofSeconds(20))
        .setCredentialProvider(new StaticSessionCredentialsProvider(login.user(), login.secret()))
        .build();
  }
}
