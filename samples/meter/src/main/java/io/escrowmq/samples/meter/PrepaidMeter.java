package io.escrowmq.samples.meter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/**
 * A meter reports its consumption, and the billing service shuts the meter's valve when the credit
 * is used up. The meter is offline by then, and receives the command when it reconnects. Run it
 * beside {@code ./mq server}: {@code java PrepaidMeter [127.0.0.1:9876 127.0.0.1:1883]}.
 */
public final class PrepaidMeter {

  private static final int CREDIT_LITRES = 100;

  private PrepaidMeter() {}

  /** Prints the command that the meter receives. */
  public static void main(String[] arguments) throws MqttException, InterruptedException {
    String servers = arguments.length > 0 ? arguments[0] : "127.0.0.1:9876";
    String mqtt = arguments.length > 1 ? arguments[1] : "127.0.0.1:1883";
    System.out.println("meter 7 was told: " + run(servers, mqtt));
  }

  static String run(String servers, String mqtt) throws MqttException, InterruptedException {
    BlockingQueue<String> commands = new LinkedBlockingQueue<>();
    MqttConnectOptions lasting = new MqttConnectOptions();
    lasting.setCleanSession(false);
    try (MqttClient meter = new MqttClient("tcp://" + mqtt, "meter-7", new MemoryPersistence())) {
      meter.connect(lasting);
      meter.subscribe(
          "valves/7", 1, (path, command) -> commands.add(new String(command.getPayload(), UTF_8)));
      for (int total : List.of(40, 85, 120)) {
        meter.publish("readings/7", Integer.toString(total).getBytes(UTF_8), 2, false);
      }
      meter.disconnect();

      bill(servers);

      meter.connect(lasting);
      String command = commands.take();
      meter.disconnect();
      return command;
    }
  }

  /**
   * The path {@code readings/7} maps to the topic {@code readings} with the tag {@code 7}, and vice
   * versa.
   */
  private static void bill(String servers) throws InterruptedException {
    CountDownLatch shut = new CountDownLatch(1);
    try (EscrowClient client = EscrowClient.at(servers).start()) {
      client.listen(
          Listening.to("readings", "billing"),
          reading -> {
            if (Integer.parseInt(reading.text()) > CREDIT_LITRES) {
              client.send(Outgoing.to("valves", "shut").tag(reading.tag().orElseThrow()));
              shut.countDown();
            }
          });
      shut.await();
    }
  }
}
