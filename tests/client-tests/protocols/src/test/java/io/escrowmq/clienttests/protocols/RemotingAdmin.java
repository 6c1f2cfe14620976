package io.escrowmq.clienttests.protocols;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.UUID;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.MessageRequestMode;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;

/** Sends the same admin requests as mqadmin. */
final class RemotingAdmin implements AutoCloseable {

  private static final int CREATE_USER = 3001;
  private static final int CREATE_ACL = 3006;
  private static final int TIMEOUT_MS = 20_000;

  private final DefaultMQProducer client;
  private final String broker;

  RemotingAdmin(ServerUnderTest server) {
    client =
        RemotingProtocol.configured(
            new DefaultMQProducer(
                "administrators-" + UUID.randomUUID(),
                RemotingProtocol.signed(server.administrator())),
            server);
    broker = text(server.address(RemotingProtocol.ID));
    try {
      client.start();
    } catch (MQClientException e) {
      throw new IllegalStateException(e);
    }
  }

  static String text(InetSocketAddress address) {
    return address.getHostString() + ":" + address.getPort();
  }

  /**
   * Adds a user.
   *
   * @param rights the allowed action for each resource
   */
  void createUser(Login login, Map<String, String> rights) {
    call(CREATE_USER, "username", login.user(), "{\"password\":\"" + login.secret() + "\"}");
    rights.forEach((resource, action) ->
        call(
            CREATE_ACL,
            "subject",
            "User:" + login.user(),
            "{\"policies\":[{\"entries\":[{\"resource\":\""
                + resource
                + "\",\"actions\":[\""
                + action
                + "\"],\"decision\":\"Allow\"}]}]}"));
  }

  private void call(int code, String field, String value, String body) {
    RemotingCommand request = RemotingCommand.createRequestCommand(code, null);
    request.addExtField(field, value);
    request.setBody(body.getBytes(UTF_8));
    try {
      RemotingCommand answer =
          client
              .getDefaultMQProducerImpl()
              .getMqClientFactory()
              .getMQClientAPIImpl()
              .getRemotingClient()
              .invokeSync(broker, request, TIMEOUT_MS);
      if (answer.getCode() != 0) {
        throw new IllegalStateException(answer.getRemark());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  /** Lets the group's push consumers read the topic by POP. */
  void usePop(String topic, String group) throws Exception {
    client
        .getDefaultMQProducerImpl()
        .getMqClientFactory()
        .getMQClientAPIImpl()
        .setMessageRequestMode(broker, topic, group, MessageRequestMode.POP, 0, TIMEOUT_MS);
  }

  /** Makes a group whose members get messages in order. */
  void createOrderedGroup(String name) throws Exception {
    SubscriptionGroupConfig group = new SubscriptionGroupConfig();
    group.setGroupName(name);
    group.setConsumeMessageOrderly(true);
    client
        .getDefaultMQProducerImpl()
        .getMqClientFactory()
        .getMQClientAPIImpl()
        .createSubscriptionGroup(broker, group, TIMEOUT_MS);
  }

  @Override
  public void close() {
    RemotingProtocol.shutdown(client::shutdown);
  }
}
