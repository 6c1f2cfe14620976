package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.light.EscrowClient;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/**
 * The benchmark's user on a server with authentication enabled. It is not a super user, so its
 * access control list is evaluated for every request, as for a real application.
 */
final class ApplicationUser {

  /** The server settings that enable authentication. */
  static final List<String> SETTINGS =
      List.of(
          "--escrowmq.security.enabled=true",
          "--escrowmq.security.admin-user=admin",
          "--escrowmq.security.admin-secret=admin-secret");

  private static final int CREATE_USER = 3001;
  private static final int CREATE_ACL = 3006;
  private static final long REQUEST_TIMEOUT_MS = 20_000;

  private ApplicationUser() {}

  /** Creates the user and returns the hook with which its clients sign requests. */
  static RPCHook create(String nameServer, String broker) throws Exception {
    DefaultMQProducer admin = new DefaultMQProducer("bench-admin", hook("admin", "admin-secret"));
    admin.setNamesrvAddr(nameServer);
    admin.start();
    try {
      call(admin, broker, CREATE_USER, "username", "{\"password\":\"bench-secret\"}", "bench");
      for (String resource : List.of("Topic:orders-*", "Group:billing", "Topic:*", "Group:*")) {
        String entry =
            "{\"policies\":[{\"entries\":[{\"resource\":\""
                + resource
                + "\",\"actions\":[\"Pub\",\"Sub\",\"Create\"],\"decision\":\"Allow\"}]}]}";
        call(admin, broker, CREATE_ACL, "subject", entry, "User:bench");
      }
    } finally {
      admin.shutdown();
    }
    return hook("bench", "bench-secret");
  }

  /** Configures a light client with the credentials of this user. */
  static EscrowClient.Builder of(EscrowClient.Builder client) {
    return client.user("bench", "bench-secret");
  }

  private static void call(
      DefaultMQProducer admin, String broker, int code, String field, String body, String value)
      throws Exception {
    RemotingCommand request = RemotingCommand.createRequestCommand(code, null);
    request.addExtField(field, value);
    request.setBody(body.getBytes(StandardCharsets.UTF_8));
    RemotingCommand response =
        OfficialProducers.clientOf(admin)
            .getMQClientAPIImpl()
            .getRemotingClient()
            .invokeSync(broker, request, REQUEST_TIMEOUT_MS);
    if (response.getCode() != 0) {
      throw new IllegalStateException("the server rejected the request: " + response.getRemark());
    }
  }

  private static RPCHook hook(String user, String secret) {
    return new AclClientRPCHook(new SessionCredentials(user, secret));
  }
}
