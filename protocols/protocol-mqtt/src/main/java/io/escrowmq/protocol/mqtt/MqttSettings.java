package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.net.ListenerOptions;
import io.escrowmq.protocol.net.PortSettings;
import io.escrowmq.protocol.net.ProtocolOptions;
import io.escrowmq.protocol.net.TcpListener;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.storage.StorageOption;
import io.netty.util.internal.PlatformDependent;
import java.time.Duration;
import java.util.List;

/** What an operator set for this protocol. */
record MqttSettings(PortSettings port, int eventLoops, Limits limits) {

  /** What every key begins with, without the dot. */
  static final String PREFIX = "escrowmq.mqtt";

  private static final int MOST = 10_000_000;

  /** What the length of a packet can say. */
  private static final int LARGEST_PACKET = 0x0FFF_FFFF;

  private static final String MEMORY =
      "an eighth of the direct memory, which is as large as the heap";

  private static final StorageOption PORT =
      StorageOption.port(
          "port",
          1883,
          "Port for devices that speak MQTT, also in WebSockets; 0 picks a free one. If it is not set"
              + " and another program has 1883, the server starts without MQTT and says so. If it is"
              + " not set and `remoting.port` is 0, it is a free one. With"
              + " `cluster.more-broker-names` or `cluster.shards` MQTT is off until it is set; with"
              + " shards, servers pass connections on to each other at the next port.");
  private static final StorageOption PACKET =
      StorageOption.size(
          "max-packet-size",
          (4 << 20) + (128 << 10),
          "Largest packet after CONNECT; a larger one closes its connection.");
  private static final StorageOption SESSIONS =
      StorageOption.number(
          "max-sessions-per-user",
          10_000,
          "Most sessions of one user that outlive their connections; where nobody logs in, of all"
              + " clients together.");
  private static final StorageOption UNFINISHED =
      StorageOption.size(
              "max-unfinished-size",
              "Memory for packets that have begun to arrive, of all connections together; one without"
                  + " room is closed.")
          .ifUnset(MEMORY);
  private static final StorageOption UNSENT =
      StorageOption.size(
              "max-unsent-size",
              "Memory for unsent messages of all connections together; beyond it subscribers wait,"
                  + " and connections whose clients take nothing are closed.")
          .ifUnset(MEMORY);
  private static final StorageOption CONNECT_TIMEOUT =
      StorageOption.duration(
          "connect-timeout",
          Duration.ofSeconds(30),
          "A connection that has no session so long after it began is closed.");

  /** All of them, in the order of the manual. */
  static final List<StorageOption> OPTIONS =
      PortSettings.options(
          PORT,
          "Names, separated by commas, whose pages may open a WebSocket where nobody logs in, and"
              + " by which they may call the server; `*.name` is every name below it.",
          SESSIONS,
          PACKET,
          UNFINISHED,
          UNSENT,
          CONNECT_TIMEOUT);

  /**
   * Bounds per server and connection.
   *
   * @param unfinishedBytes memory for what comes, of all connections
   * @param unsentBytes memory for what goes, of all connections
   * @param connect time until a connection has its session
   */
  record Limits(
      int connections,
      int connectionsPerAddress,
      int sessionsPerUser,
      int packetBytes,
      long unfinishedBytes,
      long unsentBytes,
      Duration connect) {}

  /**
   * The settings of the listener.
   *
   * @param relayed whether its connections come from other servers, which count them by address
   */
  TcpListener.ListenerConfig listener(boolean relayed) {
    return new TcpListener.ListenerConfig(
        MqttProtocolProvider.ID,
        port.bindAddress(),
        port.advertisedAddress(),
        eventLoops,
        limits.connections(),
        relayed ? limits.connections() : limits.connectionsPerAddress());
  }

  static MqttSettings parse(ProtocolSettings settings) {
    ProtocolOptions options = new ProtocolOptions(PREFIX, settings.options());
    options.refuseUnpublished(OPTIONS);

    long eighth = PlatformDependent.estimateMaxDirectMemory() / 8;
    return new MqttSettings(
        PortSettings.parse(MqttProtocolProvider.ID, settings, options, PORT),
        options.eventLoops(),
        new Limits(
            options.number(ListenerOptions.MAX_CONNECTIONS, 1, MOST),
            options.number(ListenerOptions.MAX_CONNECTIONS_PER_ADDRESS, 1, MOST),
            options.number(SESSIONS, 1, MOST),
            Math.min(LARGEST_PACKET, options.size(PACKET)),
            options.size(UNFINISHED.key(), eighth, 1L << 40),
            options.size(UNSENT.key(), eighth, 1L << 40),
            options.duration(CONNECT_TIMEOUT)));
  }
}
