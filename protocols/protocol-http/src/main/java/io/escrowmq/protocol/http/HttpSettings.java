package io.escrowmq.protocol.http;

import io.escrowmq.protocol.net.ListenerConfig;
import io.escrowmq.protocol.net.PortSettings;
import io.escrowmq.protocol.net.ProtocolOptions;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.storage.StorageOption;
import io.netty.util.internal.PlatformDependent;
import java.time.Duration;
import java.util.List;

/** The operator's settings for HTTP. */
record HttpSettings(PortSettings port, Limits limits) {

  /** The prefix of every key, without the trailing dot. */
  static final String PREFIX = "escrowmq.http";

  private static final int MAX_COUNT = 1_000_000;
  private static final String MEMORY =
      "a quarter of the direct memory, which is as large as the heap";

  private static final StorageOption PORT =
      StorageOption.port(
          "port",
          8082,
          "Port for HTTP applications; 0 picks a free one. If it is not set and another"
              + " program uses 8082, the server starts without HTTP and logs that. If it is not"
              + " set and `remoting.port` is 0, a free port is used. With"
              + " `cluster.more-broker-names` or `cluster.shards`, HTTP is off until it is set;"
              + " each broker then uses the next port. With shards, this port serves the whole cluster.");

  private static final StorageOption REQUEST =
      StorageOption.size(
          "max-request-size",
          25L << 20,
          "Maximum size of a request body; a larger one is refused.");

  private static final StorageOption UNFINISHED =
      StorageOption.size(
              "max-unfinished-size",
              "Memory for requests from their first byte to their response, across all"
                  + " connections; a request that does not fit is refused as overload.")
          .ifUnset(MEMORY);

  private static final StorageOption UNSENT =
      StorageOption.size(
              "max-unsent-size",
              "Memory for unsent responses, across all connections; beyond it, consumers"
                  + " are refused, and connections whose clients do not read are closed.")
          .ifUnset(MEMORY);

  private static final StorageOption REQUEST_TIMEOUT =
      StorageOption.duration(
          "request-timeout",
          Duration.ofSeconds(30),
          "A request whose body is incomplete this long after it began is refused.");

  private static final StorageOption IDLE =
      StorageOption.duration(
          "idle-timeout",
          Duration.ofMinutes(2),
          "A connection is closed after this long without a request, or without its client"
              + " reading any of a response.");

  /** All options, in the order of the manual. */
  static final List<StorageOption> OPTIONS =
      PortSettings.options(
          PORT,
          "Comma-separated host names by which clients may address the server when"
              + " authentication is off, and whose web pages may send requests; `*.name` matches"
              + " every subdomain.",
          REQUEST,
          UNFINISHED,
          UNSENT,
          REQUEST_TIMEOUT,
          IDLE);

  /**
   * The limits per server and per connection.
   *
   * @param requestBytes the maximum size of a body
   * @param unfinishedBytes the memory for the requests of all connections
   * @param unsentBytes the memory for the responses of all connections
   * @param request the timeout for receiving a body
   * @param idle the idle timeout
   */
  record Limits(
      int requestBytes, long unfinishedBytes, long unsentBytes, Duration request, Duration idle) {}

  static HttpSettings parse(ProtocolSettings settings) {
    ProtocolOptions options = new ProtocolOptions(PREFIX, settings.options());
    options.refuseUnknown(OPTIONS.stream().map(StorageOption::key).toList());

    long quarter = PlatformDependent.estimateMaxDirectMemory() / 4;
    return new HttpSettings(
        PortSettings.parse(
            ListenerConfig.parse(HttpProtocolProvider.ID, settings, options, MAX_COUNT),
            options,
            PORT),
        new Limits(
            options.size(REQUEST),
            options.memory(UNFINISHED, quarter),
            options.memory(UNSENT, quarter),
            options.duration(REQUEST_TIMEOUT),
            options.duration(IDLE)));
  }
}
