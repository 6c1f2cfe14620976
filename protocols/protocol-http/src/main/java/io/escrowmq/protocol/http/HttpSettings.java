package io.escrowmq.protocol.http;

import io.escrowmq.protocol.net.ListenerOptions;
import io.escrowmq.protocol.net.PortSettings;
import io.escrowmq.protocol.net.ProtocolOptions;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.storage.StorageOption;
import io.netty.util.internal.PlatformDependent;
import java.time.Duration;
import java.util.List;

/** What an operator set for this protocol. */
record HttpSettings(PortSettings port, Limits limits) {

  /** What every key begins with, without the dot. */
  static final String PREFIX = "escrowmq.http";

  private static final int MOST = 1_000_000;
  private static final String MEMORY =
      "a quarter of the direct memory, which is as large as the heap";

  private static final StorageOption PORT =
      StorageOption.port(
          "port",
          8082,
          "Port for applications that speak HTTP; 0 picks a free one. If it is not set and another"
              + " program has 8082, the server starts without HTTP and says so. If it is not set"
              + " and `remoting.port` is 0, it is a free one. With `cluster.more-broker-names` or"
              + " `cluster.shards` HTTP is off until it is set; then each broker has the next"
              + " port.");

  private static final StorageOption REQUEST =
      StorageOption.size(
          "max-request-size", 25L << 20, "Longest body of a request; a longer one is refused.");

  private static final StorageOption UNFINISHED =
      StorageOption.size(
              "max-unfinished-size",
              "Memory for requests from their first byte to their answer, of all connections"
                  + " together; those without room are refused as overload.")
          .ifUnset(MEMORY);

  private static final StorageOption UNSENT =
      StorageOption.size(
              "max-unsent-size",
              "Memory for unsent answers of all connections together; beyond it consumers are"
                  + " refused, and connections whose clients take nothing are closed.")
          .ifUnset(MEMORY);

  private static final StorageOption REQUEST_TIMEOUT =
      StorageOption.duration(
          "request-timeout",
          Duration.ofSeconds(30),
          "A request whose body is not complete so long after it began is refused.");

  private static final StorageOption IDLE =
      StorageOption.duration(
          "idle-timeout",
          Duration.ofMinutes(2),
          "A connection without a request for so long is closed, and one whose client takes"
              + " nothing of an answer.");

  /** All of them, in the order of the manual. */
  static final List<StorageOption> OPTIONS =
      PortSettings.options(
          PORT,
          "Names, separated by commas, by which clients may call the server where nobody logs"
              + " in, and whose pages may ask; `*.name` is every name below it.",
          REQUEST,
          UNFINISHED,
          UNSENT,
          REQUEST_TIMEOUT,
          IDLE);

  /**
   * Bounds per server and connection.
   *
   * @param requestBytes longest body
   * @param unfinishedBytes memory for requests, of all connections
   * @param unsentBytes memory for answers, of all connections
   * @param request time for a body to arrive
   * @param idle time without a request
   */
  record Limits(
      int connections,
      int connectionsPerAddress,
      int requestBytes,
      long unfinishedBytes,
      long unsentBytes,
      Duration request,
      Duration idle) {}

  static HttpSettings parse(ProtocolSettings settings) {
    ProtocolOptions options = new ProtocolOptions(PREFIX, settings.options());
    options.refuseUnknown(OPTIONS.stream().map(StorageOption::key).toList());

    long quarter = PlatformDependent.estimateMaxDirectMemory() / 4;
    return new HttpSettings(
        PortSettings.parse(HttpProtocolProvider.ID, settings, options, PORT),
        new Limits(
            options.number(ListenerOptions.MAX_CONNECTIONS, 1, MOST),
            options.number(ListenerOptions.MAX_CONNECTIONS_PER_ADDRESS, 1, MOST),
            options.size(REQUEST),
            options.size(UNFINISHED.key(), quarter, 1L << 40),
            options.size(UNSENT.key(), quarter, 1L << 40),
            options.duration(REQUEST_TIMEOUT),
            options.duration(IDLE)));
  }
}
