package io.escrowmq.clienttests.protocols;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A consumer of each protocol that states no start position, backoff or order. */
enum GroupMember {
  REMOTING_PULL,
  REMOTING_POP,
  GRPC,
  HTTP,
  REST,
  LIGHT_POP,
  /** Spring's listeners use this mode. */
  LIGHT_BY_QUEUE;

  private static final JsonMapper JSON = new JsonMapper();

  /**
   * Starts a consumer.
   *
   * @param name the name of both the topic and the group
   * @param listener receives each body, and returns false for a failure
   */
  AutoCloseable start(ServerUnderTest server, String name, Predicate<String> listener)
      throws Exception {
    return switch (this) {
      case REMOTING_PULL, REMOTING_POP -> remoting(server, name, listener);
      case GRPC -> grpc(server, name, listener);
      case HTTP, REST ->
          poll(server, name, 1, 10_000, bodies -> listener.test(bodies.getFirst()), this == HTTP);
      case LIGHT_POP -> light(server, Listening.to(name, name), listener);
      case LIGHT_BY_QUEUE -> light(server, Listening.to(name, name).byQueue(), listener);
    };
  }

  private AutoCloseable remoting(ServerUnderTest server, String name, Predicate<String> listener)
      throws Exception {
    DefaultMQPushConsumer consumer =
        RemotingProtocol.configured(
            new DefaultMQPushConsumer(
                name,
                RemotingProtocol.signed(server.administrator()),
                new AllocateMessageQueueAveragely()),
            server);
    if (this == REMOTING_POP) {
      try (RemotingAdmin admin = new RemotingAdmin(server)) {
        admin.usePop(name, name);
      }
      consumer.setClientRebalance(false);
    }
    consumer.subscribe(name, "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, _) ->
                listener.test(new String(messages.getFirst().getBody(), UTF_8))
                    ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS
                    : ConsumeConcurrentlyStatus.RECONSUME_LATER);
    consumer.start();
    return () -> RemotingProtocol.shutdown(consumer::shutdown);
  }

  private static AutoCloseable grpc(ServerUnderTest server, String name, Predicate<String> listener)
      throws Exception {
    PushConsumer consumer =
        GrpcProtocol.PROVIDER
            .newPushConsumerBuilder()
            .setClientConfiguration(GrpcProtocol.configuration(server, server.administrator()))
            .setConsumerGroup(name)
            .setSubscriptionExpressions(Map.of(name, FilterExpression.SUB_ALL))
            .setMessageListener(it ->
                listener.test(UTF_8.decode(it.getBody()).toString())
                    ? ConsumeResult.SUCCESS
                    : ConsumeResult.FAILURE)
            .build();
    return () -> Thread.ofVirtual().start(() -> GrpcProtocol.close(consumer));
  }

  private static AutoCloseable light(
      ServerUnderTest server, Listening listening, Predicate<String> listener) {
    EscrowClient client = LightProtocol.at(server, server.administrator()).start();
    client.listen(
        listening,
        message -> {
          if (!listener.test(new String(message.body(), UTF_8))) {
            throw new IllegalStateException("the listener fails");
          }
        });
    return client;
  }

  /**
   * Receives batches over HTTP or REST.
   *
   * @param reports whether a failed batch is given back; otherwise its lease expires, as after a
   *     crash
   */
  AutoCloseable poll(
      ServerUnderTest server,
      String name,
      int max,
      long leaseMs,
      Predicate<List<String>> listener,
      boolean reports) {
    RestClient client =
        new RestClient(
            server, this == HTTP ? HttpProtocol.ROLE : RestProtocol.ID, server.administrator());
    String path = "/api/v1/groups/" + name;
    String request =
        "{\"topic\":\"%s\",\"max\":%s,\"leaseMs\":%s,\"waitMs\":500%s}"
            .formatted(name, max, leaseMs, this == REST ? ",\"join\":true" : "");
    AtomicBoolean open = new AtomicBoolean(true);
    FutureTask<Boolean> loop =
        new FutureTask<>(
            () -> {
              while (open.get()) {
                JsonNode response = JSON.readTree(client.post(path + "/receive", request));
                List<String> bodies =
                    response.path("messages").valueStream().map(GroupMember::body).toList();
                if (bodies.isEmpty()) {
                  continue;
                }
                boolean done = listener.test(bodies);
                if (done || reports) {
                  String _ =
                      client.post(path + (done ? "/ack" : "/retry"), receipts(name, response));
                }
              }
            },
            true);
    Thread.ofVirtual().start(loop);
    return () -> {
      open.set(false);
      loop.get();
    };
  }

  private static String body(JsonNode message) {
    return message.has("body")
        ? message.path("body").asString()
        : new String(Base64.getDecoder().decode(message.path("bodyBase64").asString()), UTF_8);
  }

  private String receipts(String topic, JsonNode response) {
    return JSON.writeValueAsString(
        this == HTTP
            ? Map.of("receipts", response.findValues("receipt"))
            : Map.of("topic", topic, "receipts", response.path("receipts")));
  }
}
