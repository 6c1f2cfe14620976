package io.escrowmq.protocol.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt3.Mqtt3BlockingClient;
import com.hivemq.client.mqtt.mqtt3.Mqtt3Client;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * HiveMQ's client and Eclipse Paho, as they were published: every version, QoS and kind of session.
 */
final class LibrariesTest extends WithServer {

  /** What each library can do. */
  interface Library {

    Connected connect(int port, String clientId, boolean durable, Consumer<String> inbox)
        throws Exception;
  }

  record Connected(boolean resumed, Step subscribe, Step publish, AutoCloseable end) {}

  interface Step {
    void with(String path, int qos) throws Exception;
  }

  private static final byte[] BODY = "21.5".getBytes(UTF_8);

  private static Connected hive3(int port, String id, boolean durable, Consumer<String> inbox) {
    Mqtt3BlockingClient client =
        Mqtt3Client.builder()
            .serverHost("127.0.0.1")
            .serverPort(port)
            .identifier(id)
            .buildBlocking();
    client
        .toAsync()
        .publishes(
            MqttGlobalPublishFilter.ALL,
            it -> inbox.accept(line(it.getTopic(), it.getPayloadAsBytes(), it.getQos().getCode())));
    return new Connected(
        client.connectWith().cleanSession(!durable).send().isSessionPresent(),
        (filter, qos) ->
            client.subscribeWith().topicFilter(filter).qos(MqttQos.fromCode(qos)).send(),
        (path, qos) ->
            client.publishWith().topic(path).qos(MqttQos.fromCode(qos)).payload(BODY).send(),
        client::disconnect);
  }

  private static Connected hive5(int port, String id, boolean durable, Consumer<String> inbox) {
    Mqtt5BlockingClient client =
        Mqtt5Client.builder()
            .serverHost("127.0.0.1")
            .serverPort(port)
            .identifier(id)
            .buildBlocking();
    client
        .toAsync()
        .publishes(
            MqttGlobalPublishFilter.ALL,
            it -> inbox.accept(line(it.getTopic(), it.getPayloadAsBytes(), it.getQos().getCode())));
    return new Connected(
        client
            .connectWith()
            .cleanStart(!durable)
            .sessionExpiryInterval(durable ? 600 : 0)
            .send()
            .isSessionPresent(),
        (filter, qos) ->
            client.subscribeWith().topicFilter(filter).qos(MqttQos.fromCode(qos)).send(),
        (path, qos) ->
            client.publishWith().topic(path).qos(MqttQos.fromCode(qos)).payload(BODY).send(),
        client::disconnect);
  }

  private static Connected paho3(int port, String id, boolean durable, Consumer<String> inbox)
      throws Exception {
    var client =
        new org.eclipse.paho.client.mqttv3.MqttAsyncClient("tcp://127.0.0.1:" + port, id, null);
    client.setCallback(
        new org.eclipse.paho.client.mqttv3.MqttCallback() {
          @Override
          public void connectionLost(Throwable cause) {
            inbox.accept("lost: " + cause);
          }

          @Override
          public void messageArrived(
              String path, org.eclipse.paho.client.mqttv3.MqttMessage message) {
            inbox.accept(line(path, message.getPayload(), message.getQos()));
          }

          @Override
          public void deliveryComplete(org.eclipse.paho.client.mqttv3.IMqttDeliveryToken token) {}
        });
    var options = new org.eclipse.paho.client.mqttv3.MqttConnectOptions();
    options.setCleanSession(!durable);
    options.setMqttVersion(4);
    var connected = client.connect(options);
    connected.waitForCompletion();
    return new Connected(
        connected.getSessionPresent(),
        (filter, qos) -> client.subscribe(filter, qos).waitForCompletion(),
        (path, qos) -> client.publish(path, BODY, qos, false).waitForCompletion(),
        () -> {
          client.disconnect(100).waitForCompletion();
          client.close();
        });
  }

  private static Connected paho5(int port, String id, boolean durable, Consumer<String> inbox)
      throws Exception {
    var client =
        new org.eclipse.paho.mqttv5.client.MqttAsyncClient("tcp://127.0.0.1:" + port, id, null);
    client.setCallback(new Paho5Inbox(inbox));
    var options = new org.eclipse.paho.mqttv5.client.MqttConnectionOptions();
    options.setCleanStart(!durable);
    options.setSessionExpiryInterval(durable ? 600L : 0L);
    var connected = client.connect(options);
    connected.waitForCompletion();
    return new Connected(
        connected.getSessionPresent(),
        (filter, qos) -> client.subscribe(filter, qos).waitForCompletion(),
        (path, qos) -> client.publish(path, BODY, qos, false).waitForCompletion(),
        () -> {
          client.disconnect(100).waitForCompletion();
          client.close();
        });
  }

  private record Paho5Inbox(Consumer<String> inbox)
      implements org.eclipse.paho.mqttv5.client.MqttCallback {

    @Override
    public void messageArrived(String path, org.eclipse.paho.mqttv5.common.MqttMessage message) {
      inbox.accept(line(path, message.getPayload(), message.getQos()));
    }

    @Override
    public void mqttErrorOccurred(org.eclipse.paho.mqttv5.common.MqttException failure) {
      inbox.accept("failed: " + failure);
    }

    @Override
    public void disconnected(org.eclipse.paho.mqttv5.client.MqttDisconnectResponse response) {}

    @Override
    public void deliveryComplete(org.eclipse.paho.mqttv5.client.IMqttToken token) {}

    @Override
    public void connectComplete(boolean reconnect, String server) {}

    @Override
    public void authPacketArrived(
        int code, org.eclipse.paho.mqttv5.common.packet.MqttProperties properties) {}
  }

  private static String line(Object path, byte[] body, int qos) {
    return path + " " + new String(body, UTF_8) + " " + qos;
  }

  Stream<Arguments> everything() {
    Map<String, Library> libraries =
        Map.of(
            "hive3",
            LibrariesTest::hive3,
            "hive5",
            LibrariesTest::hive5,
            "paho3",
            LibrariesTest::paho3,
            "paho5",
            LibrariesTest::paho5);
    return libraries.entrySet().stream()
        .flatMap(library ->
            Stream.of(0, 1, 2)
                .flatMap(qos ->
                    Stream.of(false, true)
                        .map(durable ->
                            Arguments.of(library.getKey(), library.getValue(), qos, durable))));
  }

  @ParameterizedTest(name = "{0} with QoS {2}, durable: {3}")
  @MethodSource("everything")
  @Execution(ExecutionMode.CONCURRENT)
  void whatItSendsItReceives(String named, Library library, int qos, boolean durable)
      throws Exception {
    String name = named + qos + durable;
    int port = server.address().getPort();
    BlockingQueue<String> inbox = new LinkedBlockingQueue<>();
    Connected subscriber = library.connect(port, name, durable, inbox::add);
    subscriber.subscribe().with(name + "/+", qos);
    boolean away = durable && qos > 0;
    if (away) {
      subscriber.end().close();
    }

    Connected publisher = library.connect(port, name + "-publisher", false, _ -> {});
    publisher.publish().with(name + "/temp", qos);

    if (away) {
      subscriber = library.connect(port, name, true, inbox::add);
    }
    assertThat(subscriber.resumed()).isEqualTo(away);
    assertThat(inbox.poll(60, TimeUnit.SECONDS)).isEqualTo(name + "/temp 21.5 " + qos);
    publisher.end().close();
    subscriber.end().close();
  }
}
