package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.net.ListenerOptions;
import io.escrowmq.protocol.net.ProtocolOptions;
import io.escrowmq.protocol.net.TlsFiles;
import io.escrowmq.protocol.net.TlsMode;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.storage.StorageOption;
import io.netty.util.internal.PlatformDependent;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What an operator set for this protocol.
 *
 * @param certificate present where connections are encrypted
 * @param plain whether connections may do without encryption
 * @param allowedHosts names by which browsers may call the server
 */
record MqttSettings(
    String bindAddress,
    String advertisedAddress,
    int port,
    Optional<TlsFiles> certificate,
    boolean plain,
    List<String> allowedHosts,
    int eventLoops,
    Limits limits) {

  /** What every key begins with, without the dot. */
  static final String PREFIX = "escrowmq.mqtt";

  private static final int MOST = 10_000_000;

  /** What the length of a packet can say. */
  private static final int LARGEST_PACKET = 0x0FFF_FFFF;

  private static final String OTHER_CERTIFICATE = "that of `remoting`";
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
  private static final StorageOption TLS =
      StorageOption.choice(
              "tls",
              TlsMode.class,
              "`off`: no TLS. `permissive`: with and without TLS on the same port. `enforced`:"
                  + " connections without TLS are refused. Unless it is enforced, only this machine"
                  + " reaches the port, see `allow-insecure-bind`.")
          .ifUnset("`enforced` with a certificate, else `off`");
  private static final StorageOption CERTIFICATE =
      StorageOption.path("tls-certificate", "PEM file of the server's certificate chain.")
          .ifUnset(OTHER_CERTIFICATE);
  static final StorageOption ALLOWED_HOSTS =
      StorageOption.text(
              "allowed-hosts",
              "",
              "Names, separated by commas, whose pages may open a WebSocket where nobody logs in, and"
                  + " by which they may call the server; `*.name` is every name below it.")
          .ifUnset("that of `security`");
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
      List.of(
          PORT,
          TLS,
          CERTIFICATE,
          ListenerOptions.TLS_KEY.ifUnset(OTHER_CERTIFICATE),
          ListenerOptions.TLS_RELOAD_INTERVAL,
          ALLOWED_HOSTS,
          ListenerOptions.MAX_CONNECTIONS,
          ListenerOptions.MAX_CONNECTIONS_PER_ADDRESS,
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

  static MqttSettings parse(ProtocolSettings settings) {
    ProtocolOptions options = new ProtocolOptions(PREFIX, settings.options());
    options.refuseUnpublished(OPTIONS);
    TlsMode tls = tls(options);
    long eighth = PlatformDependent.estimateMaxDirectMemory() / 8;
    return new MqttSettings(
        settings.bindAddress(),
        settings.advertisedAddress(),
        options.number(PORT, 0, 65_535),
        tls == TlsMode.OFF ? Optional.empty() : Optional.of(options.certificate("TLS for MQTT")),
        tls != TlsMode.ENFORCED,
        Arrays.stream(options.text(ALLOWED_HOSTS.key(), "").split(",", -1))
            .map(String::strip)
            .filter(name -> !name.isEmpty())
            .toList(),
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

  /** Who has a certificate wants it used. */
  private static TlsMode tls(ProtocolOptions options) {
    return options.tls(options.hasCertificate() ? TlsMode.ENFORCED : TlsMode.OFF);
  }

  /** Whether nobody on the way can read or change what clients send. */
  static boolean isEncrypted(Map<String, String> options) {
    return tls(new ProtocolOptions(PREFIX, options)) == TlsMode.ENFORCED;
  }
}
