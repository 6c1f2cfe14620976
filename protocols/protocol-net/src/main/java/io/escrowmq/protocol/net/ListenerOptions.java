package io.escrowmq.protocol.net;

import io.escrowmq.spi.storage.StorageOption;
import java.time.Duration;

/** The settings that TCP protocols have in common; {@link ProtocolOptions} reads them. */
public final class ListenerOptions {

  /** The private key for {@code tls-certificate}. */
  public static final StorageOption TLS_KEY =
      StorageOption.path("tls-key", "PEM file of its key, without a password.");

  public static final StorageOption TLS_RELOAD_INTERVAL =
      StorageOption.duration(
          "tls-reload-interval",
          Duration.ofSeconds(10),
          "How often the server checks for a new certificate and key. New connections use"
              + " them.");

  public static final StorageOption MAX_CONNECTIONS =
      StorageOption.number("max-connections", 15_000, "Maximum number of connections.");

  public static final StorageOption MAX_CONNECTIONS_PER_ADDRESS =
      StorageOption.number(
          "max-connections-per-address", 1_000, "Maximum number of connections from one address.");

  public static final StorageOption MAX_FRAME_SIZE =
      StorageOption.size(
          "max-frame-size", 16 << 20, "Maximum size of a request; a larger one is refused.");

  private ListenerOptions() {}
}
