package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;

/** Describes the HTTP protocol to the contract kit. */
record HttpUnderTest() implements ProtocolUnderTest {

  private static final String GROUP = "http-senders";
  private static final int MAX_URL_LENGTH = 4_000;

  @Override
  public String id() {
    return HttpProtocolProvider.ID;
  }

  @Override
  public String role() {
    return HttpServer.ROLE;
  }

  /**
   * A shared pool could hand out a connection that a killed server or an interrupted receiver has
   * just closed, and the JDK's client does not repeat a POST.
   */
  private ApiClient client(ServerUnderTest server, Login login) {
    return ApiClient.of(server.address(role()))
        .withOwnConnections()
        .as(login.user(), login.secret());
  }

  @Override
  public Sender sender(ServerUnderTest server, Login login) {
    return new HttpSender(client(server, login));
  }

  /**
   * Sends the attributes of a message as query parameters if they are short, and otherwise as JSON.
   */
  private record HttpSender(ApiClient client) implements Sender {

    @Override
    public void send(PlainMessage message) throws Exception {
      String address = "messages?" + parameters(message);
      JsonNode _ =
          address.length() < MAX_URL_LENGTH
              ? ApiClient.accepted(client.raw(address, bytes(message.body())))
              : client.done("messages", json(message));
    }

    @Override
    public void sendBatch(List<PlainMessage> messages) throws Exception {
      JsonNode _ = client.done("messages", messages.stream().map(HttpUnderTest::json).toList());
    }

    @Override
    public HeldMessage hold(PlainMessage message) throws Exception {
      String id =
          client
              .done("transactions", Map.of("group", GROUP, "key", UUID.randomUUID().toString()))
              .path("id")
              .asString();
      Map<String, Object> addition = json(message);
      addition.put("group", GROUP);
      addition.put("sequence", 0);
      JsonNode _ = client.done("transactions/" + id + "/messages", addition);
      return new HeldMessage() {
        @Override
        public void commit() throws Exception {
          JsonNode _ =
              client.done(
                  "transactions/" + id + "/commit", Map.of("group", GROUP, "messages", List.of(0)));
        }

        @Override
        public void rollback() throws Exception {
          JsonNode _ = client.done("transactions/" + id + "/rollback", Map.of("group", GROUP));
        }
      };
    }

    @Override
    public void close() {
      client.disconnect();
    }
  }

  @Override
  public AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox)
      throws Exception {
    Receiver receiver = new Receiver(client(server, login), wish, inbox);
    JsonNode first = receiver.receive(0);
    Thread thread = Thread.ofVirtual().name("http-receiver").start(() -> receiver.run(first));
    return () -> {
      thread.interrupt();
      receiver.client().disconnect();
    };
  }

  private record Receiver(ApiClient client, Wish wish, Consumer<PlainMessage> inbox) {

    JsonNode receive(int waitMs) throws IOException, InterruptedException {
      return client
          .done(
              "groups/" + wish.consumerGroup() + "/receive",
              Map.of("topic", wish.topic(), "waitMs", waitMs, "ordered", wish.inOrder()))
          .path("messages");
    }

    void run(JsonNode first) {
      try {
        for (JsonNode messages = first; !Thread.interrupted(); messages = receive(5_000)) {
          for (JsonNode message : messages) {
            inbox.accept(HttpUnderTest.message(message));
            JsonNode _ =
                client.done(
                    "groups/" + wish.consumerGroup() + "/ack",
                    Map.of("receipts", List.of(message.path("receipt").asString())));
          }
        }
      } catch (IOException | InterruptedException e) {
        // The client or the server ends.
        return;
      }
    }
  }

  private static byte[] bytes(ByteBuffer body) {
    byte[] bytes = new byte[body.remaining()];
    body.duplicate().get(bytes);
    return bytes;
  }

  static String parameters(PlainMessage message) {
    List<String> parameters = new ArrayList<>();
    parameters.add(parameter("topic", message.topic()));
    parameters.add(parameter("tag", message.tag()));
    parameters.add(parameter("orderingKey", message.orderingKey()));
    message.keys().forEach(key -> parameters.add(parameter("key", key)));
    message
        .properties()
        .forEach((name, value) -> parameters.add(parameter("property." + name, value)));
    if (message.deliverAtMs() > 0) {
      parameters.add("deliverAt=" + message.deliverAtMs());
    }
    return String.join("&", parameters);
  }

  private static String parameter(String name, String value) {
    return URLEncoder.encode(name, UTF_8) + "=" + URLEncoder.encode(value, UTF_8);
  }

  static Map<String, Object> json(PlainMessage message) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("topic", message.topic());
    json.put("tag", message.tag());
    json.put("keys", message.keys());
    json.put("orderingKey", message.orderingKey());
    json.put("deliverAt", message.deliverAtMs());
    json.put("properties", message.properties());
    json.put("bodyBase64", Base64.getEncoder().encodeToString(bytes(message.body())));
    return json;
  }

  /** Converts a received message from JSON. */
  static PlainMessage message(JsonNode json) {
    List<String> keys = new ArrayList<>();
    json.path("keys").forEach(key -> keys.add(key.asString()));
    Map<String, String> properties = new LinkedHashMap<>();
    json.path("properties").forEachEntry((name, value) -> properties.put(name, value.asString()));
    byte[] body =
        json.has("body")
            ? json.path("body").asString().getBytes(UTF_8)
            : Base64.getDecoder().decode(json.path("bodyBase64").asString());
    return new PlainMessage(
        json.path("topic").asString(),
        ByteBuffer.wrap(body),
        json.path("tag").asString(""),
        keys,
        json.path("orderingKey").asString(""),
        0,
        properties);
  }
}
