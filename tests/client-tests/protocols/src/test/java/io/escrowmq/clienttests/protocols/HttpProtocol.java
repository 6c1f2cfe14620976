package io.escrowmq.clienttests.protocols;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The HTTP protocol for applications, used with a plain HTTP client. */
record HttpProtocol() implements ProtocolUnderTest {

  static final String ROLE = "httpMessages";

  @Override
  public String id() {
    return "http";
  }

  @Override
  public String role() {
    return ROLE;
  }

  @Override
  public Sender sender(ServerUnderTest server, Login login) {
    return new RestSender(new RestClient(server, ROLE, login));
  }

  @Override
  public AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox) {
    Receiver receiver = new Receiver(new RestClient(server, ROLE, login), wish, inbox);
    JsonNode first = receiver.receive(0);
    Thread thread = Thread.ofVirtual().name("http-receiver").start(() -> receiver.run(first));
    return thread::interrupt;
  }

  /** Polls for messages, and acknowledges the messages of each response together. */
  private record Receiver(RestClient client, Wish wish, Consumer<PlainMessage> inbox) {

    private static final JsonMapper JSON = new JsonMapper();

    private String ask(String word, Map<String, ?> members) {
      return client.post(
          "/api/v1/groups/" + wish.consumerGroup() + "/" + word, JSON.writeValueAsString(members));
    }

    JsonNode receive(int waitMs) {
      Map<String, ?> members =
          Map.of("topic", wish.topic(), "waitMs", waitMs, "ordered", wish.inOrder());
      return JSON.readTree(ask("receive", members)).path("messages");
    }

    void run(JsonNode first) {
      try {
        for (JsonNode messages = first; !Thread.interrupted(); messages = receive(5_000)) {
          messages.forEach(message -> inbox.accept(plain(message)));
          List<JsonNode> receipts = messages.valueStream().map(it -> it.path("receipt")).toList();
          if (!receipts.isEmpty()) {
            String _ = ask("ack", Map.of("receipts", receipts));
          }
        }
      } catch (IllegalStateException | UncheckedIOException e) {
        // The client or the server is shutting down.
        return;
      }
    }
  }

  private static PlainMessage plain(JsonNode json) {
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
