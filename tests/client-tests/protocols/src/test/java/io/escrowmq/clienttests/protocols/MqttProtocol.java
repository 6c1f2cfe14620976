package io.escrowmq.clienttests.protocols;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.MessageKind;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** MQTT 5 with QoS 1. Receivers use a shared subscription. */
record MqttProtocol() implements ProtocolUnderTest {

  static final String ID = "mqtt";

  private static final int REASON = 0x1F;
  private static final int USER_PROPERTY = 0x26;
  private static final int LEAST_REFUSAL = 0x80;

  @Override
  public String id() {
    return ID;
  }

  @Override
  public Map<MessageKind, String> cannotSend() {
    return Map.of(
        MessageKind.BATCHED,
        "a PUBLISH has one message",
        MessageKind.TRANSACTIONAL,
        "MQTT has no transactions");
  }

  private static MqttTestClient connect(ServerUnderTest server, Login login) throws IOException {
    MqttTestClient mqttTestClient =
        MqttTestClient.connect(
            server.address(ID), ConnectBuilder.of("").as(login.user(), login.secret()));
    return accepted(mqttTestClient.expect(ServerPacket.CONNACK), mqttTestClient);
  }

  private static MqttTestClient accepted(ServerPacket answer, MqttTestClient mqttTestClient)
      throws IOException {
    if (answer.code() >= LEAST_REFUSAL) {
      mqttTestClient.close();
      throw refusal(answer);
    }
    return mqttTestClient;
  }

  private static IOException refusal(ServerPacket answer) {
    return new IOException(answer.code() + " " + answer.property(REASON));
  }

  @Override
  public Sender sender(ServerUnderTest server, Login login) throws IOException {
    MqttTestClient mqttTestClient = connect(server, login);
    return new Sender() {
      @Override
      public synchronized void send(PlainMessage message) throws IOException {
        ServerPacket answer = mqttTestClient.send(publish(message)).next();
        if (answer.type() != ServerPacket.PUBACK || answer.code() >= LEAST_REFUSAL) {
          throw refusal(answer);
        }
      }

      @Override
      public void close() {
        mqttTestClient.close();
      }
    };
  }

  private static byte[] publish(PlainMessage message) {
    Map<String, String> named = new HashMap<>(message.properties());
    named.put("mq-keys", String.join(" ", message.keys()));
    named.put("mq-order", message.orderingKey());
    named.put(
        "mq-deliver-at", message.deliverAtMs() > 0 ? Long.toString(message.deliverAtMs()) : "");
    named.values().removeIf(String::isEmpty);
    Object[] properties =
        named.entrySet().stream()
            .map(it -> PacketBytes.bytes(USER_PROPERTY, it.getKey(), it.getValue()))
            .toArray();
    byte[] body = new byte[message.body().remaining()];
    message.body().duplicate().get(body);
    String path = message.topic() + (message.tag().isEmpty() ? "" : "/" + message.tag());
    return PacketBytes.packet(0x32, path, (short) 1, PacketBytes.lengthPrefixed(properties), body);
  }

  @Override
  public AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox)
      throws IOException {
    MqttTestClient mqttTestClient = connect(server, login).readTimeout(Duration.ZERO);
    String filter = "$share/" + wish.consumerGroup() + "/" + wish.topic() + "/#";
    MqttTestClient member = accepted(mqttTestClient.subscribe(filter, 1), mqttTestClient);
    AtomicBoolean closed = new AtomicBoolean();
    Thread.ofVirtual().name("mqtt-receiver").start(() -> receive(member, inbox, closed));
    return () -> {
      closed.set(true);
      member.close();
    };
  }

  private static void receive(
      MqttTestClient member, Consumer<PlainMessage> inbox, AtomicBoolean closed) {
    try {
      while (!closed.get()) {
        inbox.accept(plain(member.take()));
      }
    } catch (UncheckedIOException e) {
      if (!closed.get()) {
        throw e;
      }
    }
  }

  private static PlainMessage plain(ServerPacket message) {
    Map<String, String> named = new HashMap<>();
    for (Object property : message.property(USER_PROPERTY)) {
      String[] parts = property.toString().split("=", 2);
      named.put(parts[0], parts[1]);
    }
    String[] path = message.path().split("/", 2);
    String keys = named.remove("mq-keys");
    String order = named.remove("mq-order");
    String time = named.remove("mq-deliver-at");
    return new PlainMessage(
        path[0],
        message.payload(),
        path.length > 1 ? path[1] : "",
        keys == null ? List.of() : List.of(keys.split(" ", -1)),
        order == null ? "" : order,
        time == null ? 0 : Long.parseLong(time),
        named);
  }
}
