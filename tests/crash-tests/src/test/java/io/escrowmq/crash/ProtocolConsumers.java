package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.server.process.GrpcWarmUp;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.MessageRequestMode;

/**
 * One consumer for each protocol and mode, which read a topic from its first offset and record the
 * bodies.
 */
final class ProtocolConsumers {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The bodies by consumer. */
  final Map<String, Queue<String>> received = new ConcurrentHashMap<>();

  /** The last error of each consumer whose client reports errors to its caller. */
  final Map<String, String> errors = new ConcurrentHashMap<>();

  private final ServerProcess server;
  private final String topic;
  private final List<AutoCloseable> clients = new ArrayList<>();
  private volatile boolean stopped;

  private interface Poll {
    void into(Queue<String> bodies) throws Exception;
  }

  ProtocolConsumers(ServerProcess server, String topic) {
    this.server = server;
    this.topic = topic;
  }

  void start(EscrowClient light) throws Exception {
    Queue<String> popped = group("light-pop");
    clients.add(light.listen(Listening.to(topic, "light-pop"), it -> popped.add(it.text())));
    Queue<String> pulled = group("light-pull");
    clients.add(
        light.listen(Listening.to(topic, "light-pull").byQueue(), it -> pulled.add(it.text())));
    startPush("push", false);
    startPush("pop", true);
    startPull();
    startGrpc();
    startHttp();
  }

  private Queue<String> group(String name) {
    server.request("POST", "/api/v1/groups", "{\"name\":\"" + name + "\"}");
    assertThat(
            server.request(
                "POST",
                "/api/v1/groups/" + name + "/offset-resets",
                "{\"topic\":\"" + topic + "\",\"to\":\"EARLIEST\"}"))
        .contains("\"applied\":true");
    return received.computeIfAbsent(name, _ -> new ConcurrentLinkedQueue<>());
  }

  private void startPush(String name, boolean pop) throws Exception {
    Queue<String> bodies = group(name);
    if (pop) {
      switchToPop(name);
    }
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(name);
    consumer.setNamesrvAddr(server.nameServer());
    CallTimeouts.lengthen(consumer);
    consumer.setClientRebalance(!pop);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, _) -> {
              messages.forEach(it -> bodies.add(new String(it.getBody(), UTF_8)));
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
    clients.add(consumer::shutdown);
  }

  @SuppressWarnings("deprecation") // The replacement is mqadmin's library, which this module lacks.
  private void switchToPop(String group) throws Exception {
    DefaultMQProducer admin = new DefaultMQProducer("admin");
    admin.setNamesrvAddr(server.nameServer());
    CallTimeouts.lengthen(admin);
    admin.start();
    clients.add(admin::shutdown);
    admin
        .getDefaultMQProducerImpl()
        .getMqClientFactory()
        .getMQClientAPIImpl()
        .setMessageRequestMode(
            server.remoting(), topic, group, MessageRequestMode.POP, 0, TIMEOUT.toMillis());
  }

  private void startPull() throws MQClientException {
    Queue<String> _ = group("pull");
    DefaultLitePullConsumer consumer = new DefaultLitePullConsumer("pull");
    CallTimeouts.lengthen(consumer);
    consumer.setNamesrvAddr(server.nameServer());
    consumer.subscribe(topic, "*");
    consumer.start();
    clients.add(consumer::shutdown);
    poll(
        "pull",
        bodies -> consumer.poll().forEach(it -> bodies.add(new String(it.getBody(), UTF_8))));
  }

  private void startGrpc() throws ClientException {
    GrpcWarmUp.run(server);
    Queue<String> _ = group("grpc");
    SimpleConsumer consumer =
        ClientServiceProvider.loadService()
            .newSimpleConsumerBuilder()
            .setClientConfiguration(
                ClientConfiguration.newBuilder()
                    .setEndpoints(server.grpc())
                    .enableSsl(false)
                    .setRequestTimeout(TIMEOUT)
                    .build())
            .setConsumerGroup("grpc")
            .setAwaitDuration(Duration.ofSeconds(5))
            .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
            .build();
    clients.add(consumer);
    poll(
        "grpc",
        bodies -> {
          for (MessageView message : consumer.receive(32, TIMEOUT)) {
            bodies.add(UTF_8.decode(message.getBody()).toString());
            consumer.ack(message);
          }
        });
  }

  private void startHttp() {
    Queue<String> _ = group("http");
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    clients.add(http);
    HttpRequest next =
        HttpRequest.newBuilder(
                URI.create(
                    "http://" + server.endpoint("httpMessages") + "/api/v1/groups/http/next"))
            .header("Content-Type", "application/json")
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    "{\"topic\":\"" + topic + "\",\"waitMs\":3000,\"leaseMs\":3600000}"))
            .build();
    poll(
        "http",
        bodies -> {
          HttpResponse<String> response = http.send(next, HttpResponse.BodyHandlers.ofString());
          if (response.statusCode() == 200) {
            bodies.add(response.body());
          } else if (response.statusCode() != 204) {
            throw new IOException("status " + response.statusCode() + ": " + response.body());
          }
        });
  }

  private void poll(String name, Poll poll) {
    Thread.startVirtualThread(() -> {
      while (!stopped) {
        try {
          poll.into(received.get(name));
        } catch (Exception e) { // This is the top of the thread, so record the error for the test.
          errors.put(name, e.toString());
          LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
        }
      }
    });
  }

  void stop() throws Exception {
    stopped = true;
    for (AutoCloseable client : clients) {
      client.close();
    }
  }
}
