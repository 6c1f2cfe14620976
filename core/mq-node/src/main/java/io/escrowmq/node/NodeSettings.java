package io.escrowmq.node;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.storage.StorageSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The settings of a node.
 *
 * @param bindAddress the host name or address on which protocols listen
 * @param advertisedAddress the host name or address advertised to clients
 * @param storageType the engine's id, for example {@code commitlog}
 * @param storage the engine's settings; the directory is used unchanged
 * @param moreBrokerNames additional names under which clients see the broker, each with a subset of
 *     every topic's queues. A protocol whose clients address brokers by name has one listener per
 *     name, with the options of {@code <protocol>@<name>}
 * @param protocols the options by protocol id, in kebab-case and without prefix. An unlisted
 *     protocol runs with its defaults; a protocol with {@code enabled=false} does not run
 * @param shutdownGrace how long a shutdown may take to complete the accepted requests
 * @param site the name of this site, and its links
 * @param archive empty if old messages are not kept in object storage
 */
public record NodeSettings(
    String bindAddress,
    String advertisedAddress,
    String storageType,
    StorageSettings storage,
    BrokerSettings broker,
    List<String> moreBrokerNames,
    Map<String, Map<String, String>> protocols,
    Duration shutdownGrace,
    SiteSettings site,
    Optional<ArchiveOptions> archive) {

  public static final String DEFAULT_STORAGE_TYPE = "commitlog";

  /** The default bind address, which is reachable only from this machine. */
  public static final String DEFAULT_BIND_ADDRESS = "127.0.0.1";

  /** The default shutdown grace period. */
  public static final Duration DEFAULT_SHUTDOWN_GRACE = Duration.ofSeconds(20);

  /** The option that every protocol has: {@code false} prevents the protocol from starting. */
  public static final String ENABLED = ListenerRules.ENABLED;

  /** The option that overrides {@link #bindAddress} for one protocol. */
  public static final String ADDRESS = "bind-address";

  /**
   * The value of {@link #ENABLED} that lets the node start without the protocol if the port is in
   * use.
   */
  public static final String IF_PORT_IS_FREE = ListenerRules.IF_PORT_IS_FREE;

  public NodeSettings {
    if (shutdownGrace.isNegative()) {
      throw new IllegalArgumentException("shutdownGrace must not be negative: " + shutdownGrace);
    }
    moreBrokerNames = List.copyOf(moreBrokerNames);
    Map<String, Map<String, String>> copy = new HashMap<>();
    protocols.forEach((id, options) -> copy.put(id, Map.copyOf(options)));
    protocols = Map.copyOf(copy);
  }

  /** Returns the default settings, with the default engine's files in the given directory. */
  public static NodeSettings defaults(Path directory) {
    return new NodeSettings(
        DEFAULT_BIND_ADDRESS,
        DEFAULT_BIND_ADDRESS,
        DEFAULT_STORAGE_TYPE,
        StorageSettings.defaults(directory),
        BrokerSettings.DEFAULT,
        List.of(),
        Map.of(),
        DEFAULT_SHUTDOWN_GRACE,
        SiteSettings.DEFAULT,
        Optional.empty());
  }

  private NodeSettings with(
      String engine,
      BrokerSettings changed,
      SiteSettings links,
      Map<String, Map<String, String>> options,
      Duration grace) {
    return new NodeSettings(
        bindAddress,
        advertisedAddress,
        engine,
        storage,
        changed,
        moreBrokerNames,
        options,
        grace,
        links,
        archive);
  }

  public NodeSettings withStorageType(String id) {
    return with(id, broker, site, protocols, shutdownGrace);
  }

  /** Returns a copy in which these options replace the protocol's previous options. */
  public NodeSettings withProtocol(String id, Map<String, String> options) {
    return withProtocols(Map.of(id, options));
  }

  public NodeSettings withProtocols(Map<String, Map<String, String>> changed) {
    Map<String, Map<String, String>> all = new HashMap<>(protocols);
    all.putAll(changed);
    return with(storageType, broker, site, all, shutdownGrace);
  }

  public NodeSettings withBroker(BrokerSettings changed) {
    return with(storageType, changed, site, protocols, shutdownGrace);
  }

  public NodeSettings withShutdownGrace(Duration grace) {
    return with(storageType, broker, site, protocols, grace);
  }

  public NodeSettings withSite(SiteSettings changed) {
    return with(storageType, broker, changed, protocols, shutdownGrace);
  }

  boolean enabled(String protocol) {
    return !"false".equals(protocols.getOrDefault(protocol, Map.of()).get(ENABLED));
  }

  boolean isOptional(String protocol) {
    return IF_PORT_IS_FREE.equals(protocols.getOrDefault(protocol, Map.of()).get(ENABLED));
  }

  /**
   * Returns the options that are passed to the protocol, without {@code enabled} and {@code
   * bind-address}, which the node handles.
   */
  Map<String, String> options(String protocol) {
    Map<String, String> options = new HashMap<>(protocols.getOrDefault(protocol, Map.of()));
    options.remove(ENABLED);
    options.remove(ADDRESS);
    return options;
  }

  /** Returns the protocol's bind address. */
  String address(String protocol) {
    return protocols.getOrDefault(protocol, Map.of()).getOrDefault(ADDRESS, bindAddress);
  }
}
