package io.escrowmq.clienttests.protocols;

import io.escrowmq.dev.mqtt.Device;
import io.escrowmq.dev.mqtt.Frame;
import io.escrowmq.dev.mqtt.Greeting;
import io.escrowmq.dev.mqtt.Wire;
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

/** MQTT 5 with QoS 1; a receiver shares a subscription. */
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

  private static Device connect(ServerUnderTest server, Login login) throws IOException {
    Device device =
        Device.greeting(server.address(ID), Greeting.of("").as(login.user(), login.secret()));
    return accepted(device.expect(Frame.CONNACK), device);
  }

  private static Device accepted(Frame answer, Device device) throws IOException {
    if (answer.code() >= LEAST_REFUSAL) {
      device.close();
      throw refusal(answer);
    }
    return device;
  }

  private static IOException refusal(Frame answer) {
    return new IOException(answer.code() + " " + answer.property(REASON));
  }

  @Override
  public Sender sender(ServerUnderTest server, Login login) throws IOException {
    Device device = connect(server, login);
    return new Sender() {
      @Override
      public synchronized void send(PlainMessage message) throws IOException {
        Frame answer = device.send(publish(message)).next();
        if (answer.type() != Frame.PUBACK || answer.code() >= LEAST_REFUSAL) {
          throw refusal(answer);
        }
      }

      @Override
      public void close() {
        device.close();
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
            .map(it -> Wire.bytes(USER_PROPERTY, it.getKey(), it.getValue()))
            .toArray();
    byte[] body = new byte[message.body().remaining()];
    message.body().duplicate().get(body);
    String path = message.topic() + (message.tag().isEmpty() ? "" : "/" + message.tag());
    return Wire.packet(0x32, path, (short) 1, Wire.counted(properties), body);
  }

  @Override
  public AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox)
      throws IOException {
    Device device = connect(server, login).patience(Duration.ZERO);
    String filter = "$share/" + wish.consumerGroup() + "/" + wish.topic() + "/#";
    Device member = accepted(device.subscribe(filter, 1), device);
    AtomicBoolean closed = new AtomicBoolean();
    Thread.ofVirtual().name("mqtt-receiver").start(() -> receive(member, inbox, closed));
    return () -> {
      closed.set(true);
      member.close();
    };
  }

  private static void receive(Device member, Consumer<PlainMessage> inbox, AtomicBoolean closed) {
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

  private static PlainMessage plain(Frame message) {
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
