package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.mqtt.relay.Relay;
import io.escrowmq.protocol.net.TcpListener;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.devices.DeviceCluster;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The MQTT listener of a server in a cluster, which relays every connection to the device broker. Thread-safe.
 */
record RelayServer(TcpListener listener, Relay relay) implements ProtocolServer {

  private static final Logger LOG = LoggerFactory.getLogger(RelayServer.class);
  private static final Duration FOLLOW = Duration.ofSeconds(1);

  static RelayServer start(MqttSettings settings, ProtocolContext context, DeviceCluster cluster) {
    TcpListener listener = new TcpListener(settings.listener(false), LOG);
    try {
      Relay relay =
          new Relay(
              MqttProtocolProvider.ID,
              cluster,
              listener.threads().blocking(),
              settings.limits().connect());
      int port =
          listener.bind(MqttProtocolProvider.ID, "port", settings.port().number(), relay::pass);
      listener.advertise(context, port);
      listener.threads().everyBlocking(FOLLOW, relay::follow);
      listener.startAccepting("MQTT", ", and relays connections to the first broker");
      return new RelayServer(listener, relay);
    } catch (RuntimeException e) {
      listener.close();
      throw e;
    }
  }

  @Override
  public Map<String, InetSocketAddress> endpoints() {
    return listener.endpoints();
  }

  @Override
  public Map<String, Long> statistics() {
    Map<String, Long> statistics = listener.statistics();
    statistics.put("connections-without-broker-total", relay.turnedAway());
    return statistics;
  }

  @Override
  public void drain(Duration atMost) {
    listener.stopAccepting();
  }

  @Override
  public void close() {
    listener.close();
  }
}
