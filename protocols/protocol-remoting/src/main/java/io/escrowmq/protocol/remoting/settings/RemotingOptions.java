package io.escrowmq.protocol.remoting.settings;

import io.escrowmq.protocol.net.ListenerOptions;
import io.escrowmq.protocol.net.TlsMode;
import io.escrowmq.protocol.net.Transport;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.storage.StorageOption;
import java.time.Duration;
import java.util.List;

/** The operator settings of this protocol, under {@code escrowmq.remoting}. */
public final class RemotingOptions {

  /** The name of the protocol. */
  public static final String ID = "remoting";

  static final StorageOption NAME_SERVER_PORT =
      StorageOption.port(
          "name-server-port", 9876, "Port of the name server role; 0 picks a free one.");
  static final StorageOption PORT =
      StorageOption.port("port", 10_911, "Port of the broker role; 0 picks a free one.");
  static final StorageOption VIP_PORT =
      StorageOption.onOff(
          "vip-port",
          true,
          "Also listens 2 below each broker's port, where rocketmq-dashboard and old Java clients"
              + " connect. The third and further brokers need other ports for that, and get them only"
              + " if this is set explicitly or the server is local. Not if `port` is 0.");
  static final StorageOption TLS =
      StorageOption.choice(
              "tls",
              TlsMode.class,
              "`off`: no TLS. `permissive`: with and without TLS on the same port. `enforced`:"
                  + " connections without TLS are refused. The last two need a certificate.")
          .ifUnset("`enforced` on a network; else `permissive` with a certificate, or `off`");
  static final StorageOption MAX_IN_FLIGHT =
      StorageOption.number(
          "max-in-flight-per-connection",
          1_000,
          "Maximum number of in-flight requests per connection. At the limit, the server"
              + " stops reading from the connection.");
  static final StorageOption MAX_IN_FLIGHT_SIZE =
      StorageOption.size(
          "max-in-flight-size-per-connection",
          64 << 20,
          "Maximum total size of the in-flight requests per connection, with the same effect.");
  static final StorageOption MAX_IN_FLIGHT_SIZE_WHEN_SHARED =
      StorageOption.size(
          "max-in-flight-size-when-shared",
          256 << 10,
          "The same limit while other clients send too. Their messages wait behind this much data of a flooding connection.");
  static final StorageOption MAX_SUBSCRIPTIONS =
      StorageOption.number(
          "max-subscriptions-per-client",
          2_000,
          "Maximum number of groups and subscriptions that clients register on one"
              + " connection; a heartbeat with more is rejected.");
  static final StorageOption MAX_WAITING_PULLS =
      StorageOption.number(
          "max-waiting-pulls-per-connection",
          10_000,
          "Maximum number of long-polling pulls and pops per connection; more are rejected"
              + " as overload.");
  static final StorageOption MAX_OUTBOUND_SIZE =
      StorageOption.size(
          "max-outbound-size",
          8 << 20,
          "Maximum size of the unsent responses per connection. Above the limit, the server"
              + " stops reading from the connection.");
  static final StorageOption MAX_UNFINISHED_SIZE =
      StorageOption.size(
              "max-unfinished-size",
              "Memory for the incomplete requests of all connections; a request that does not fit"
                  + " is refused as overload. Connections without a log-in share half of it.")
          .ifUnset("half of the direct memory, which is as large as the heap");
  static final StorageOption MAX_UNSENT_SIZE =
      StorageOption.size(
              "max-unsent-size",
              "Memory for the unsent responses of all connections. When it is full,"
                  + " connections whose clients read nothing are closed.")
          .ifUnset("a quarter of the direct memory");
  static final StorageOption FRAME_TIMEOUT =
      StorageOption.duration(
          "frame-timeout",
          Duration.ofSeconds(30),
          "How long a request may take to arrive. After that, the connection is closed.");
  static final StorageOption IDLE_TIMEOUT =
      StorageOption.duration(
          "idle-timeout",
          Duration.ofMinutes(2),
          "How long a connection may be idle before it is closed.");
  static final StorageOption TRANSPORT =
      StorageOption.choice(
              "transport",
              Transport.class,
              "`auto`: epoll on Linux, else Java's selector. `io_uring`: Linux's io_uring; the"
                  + " server does not start if the kernel refuses it.")
          .ifUnset("`auto`");

  /** All options, in the order of the reference page. */
  public static final List<StorageOption> ALL =
      List.of(
          StorageOption.onOff(ListenerRules.ENABLED, true, "Serves RocketMQ remoting clients."),
          NAME_SERVER_PORT,
          PORT,
          VIP_PORT,
          StorageOption.path("tls-certificate", "PEM file of the server's certificate chain.")
              .ifUnset("no TLS"),
          ListenerOptions.TLS_KEY.ifUnset("no TLS"),
          TLS,
          ListenerOptions.TLS_RELOAD_INTERVAL,
          ListenerOptions.MAX_CONNECTIONS,
          ListenerOptions.MAX_CONNECTIONS_PER_ADDRESS,
          MAX_IN_FLIGHT,
          MAX_IN_FLIGHT_SIZE,
          MAX_IN_FLIGHT_SIZE_WHEN_SHARED,
          MAX_SUBSCRIPTIONS,
          MAX_WAITING_PULLS,
          MAX_OUTBOUND_SIZE,
          ListenerOptions.MAX_FRAME_SIZE,
          MAX_UNFINISHED_SIZE,
          MAX_UNSENT_SIZE,
          FRAME_TIMEOUT,
          IDLE_TIMEOUT,
          TRANSPORT);

  private RemotingOptions() {}
}
