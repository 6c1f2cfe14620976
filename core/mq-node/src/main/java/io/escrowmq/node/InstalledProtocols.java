package io.escrowmq.node;

import io.escrowmq.node.plugin.ProviderRegistry;
import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.ServerPlan;
import io.escrowmq.spi.storage.StorageOption;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * The installed protocols and their options. Protocols whose listener provides the broker's
 * advertised address ({@code namesBrokersByAddress}) come first; the rest are sorted by id.
 */
public record InstalledProtocols(List<ProtocolProvider> providers) {

  private static final String LOOPBACK = "127.0.0.1";

  public InstalledProtocols {
    providers =
        providers.stream()
            .sorted(
                Comparator.comparing((ProtocolProvider it) -> !it.namesBrokersByAddress())
                    .thenComparing(ProtocolProvider::id))
            .toList();
  }

  /** Returns the protocols of the class path and of the plug-ins. */
  public static InstalledProtocols find() {
    return new InstalledProtocols(ProviderRegistry.installed().protocols());
  }

  /** Returns the settings of each protocol, by protocol id. */
  public Map<String, List<StorageOption>> options() {
    Map<String, List<StorageOption>> all = new LinkedHashMap<>();
    for (ProtocolProvider provider : providers) {
      List<StorageOption> options = new ArrayList<>(provider.options());
      if (options.stream().noneMatch(option -> option.key().equals(ListenerRules.ENABLED))) {
        String meaning = "Serves clients of the protocol " + provider.id() + ".";
        options.addFirst(StorageOption.onOff(ListenerRules.ENABLED, true, meaning));
      }
      all.put(provider.id(), options);
    }
    return all;
  }

  /**
   * Returns the options, in the form of {@link NodeSettings#protocols}, of each protocol's listener
   * for the broker or name server that {@code place} identifies.
   */
  public Map<String, Map<String, String>> optionsAt(ListenerPlace place, ServerPlan plan) {
    Map<String, Map<String, String>> all = new HashMap<>();
    for (ProtocolProvider provider : providers) {
      Map<String, String> options = listenerOptions(provider, place, plan);
      Map<String, String> own = new HashMap<>(options);
      own.remove(ListenerRules.ENABLED);
      if (!plan.insecure() && (plan.local() || !provider.isProtected(own))) {
        requireNoNetworkAddress(provider, options);
        if (!plan.local()) {
          options.put(NodeSettings.ADDRESS, LOOPBACK);
        }
      }
      all.put(provider.id(), options);
    }
    return all;
  }

  /** The server, not the protocol, evaluates {@code enabled}, so the rules may omit the option. */
  private static Map<String, String> listenerOptions(
      ProtocolProvider provider, ListenerPlace place, ServerPlan plan) {
    Map<String, String> options = new HashMap<>(provider.listeners().options(place, plan));
    Optional.ofNullable(plan.of(provider.id()).get(ListenerRules.ENABLED))
        .or(() ->
            provider.options().stream()
                .filter(option -> option.key().equals(ListenerRules.ENABLED))
                .map(StorageOption::standard)
                .findFirst())
        .filter("false"::equals)
        .ifPresent(off -> options.putIfAbsent(ListenerRules.ENABLED, off));
    return options;
  }

  /** Refuses a plug-in's own bind address, which would bypass the server's security checks. */
  private static void requireNoNetworkAddress(
      ProtocolProvider provider, Map<String, String> options) {
    String address = options.getOrDefault(NodeSettings.ADDRESS, LOOPBACK);
    if (!"false".equals(options.get(ListenerRules.ENABLED)) && !isLoopback(address)) {
      throw new NodeStartException(
          "Refusing to listen on the network without protection",
          "escrowmq." + provider.id() + "." + NodeSettings.ADDRESS + "=" + address,
          "a protocol may leave "
              + LOOPBACK
              + " only if it is protected, and the server listens on the network",
          "Remove the setting, protect the protocol and set escrowmq.bind-address, or accept the risk with escrowmq.allow-insecure-bind=true.");
    }
  }

  private static boolean isLoopback(String host) {
    InetAddress resolved = new InetSocketAddress(host, 0).getAddress();
    return resolved != null && resolved.isLoopbackAddress();
  }

  /**
   * Returns the ports on which a standalone server must listen, by role such as "name server"; 0
   * means any free port. Ports of optional protocols are omitted.
   */
  public Map<String, Integer> ports(ServerPlan plan) {
    Map<String, Integer> ports = new LinkedHashMap<>();
    for (ProtocolProvider provider : providers) {
      Map<String, String> options = listenerOptions(provider, ListenerPlace.FIRST, plan);
      if (options.getOrDefault(ListenerRules.ENABLED, "true").equals("true")) {
        for (StorageOption option : provider.options()) {
          if (provider.ports().contains(option.key())) {
            String port = options.getOrDefault(option.key(), option.standard());
            ports.put(role(provider, option), Integer.parseInt(port));
          }
        }
      }
    }
    return ports;
  }

  /**
   * Derives a port's role from its key: {@code name-server-port} gives "name server", and {@code
   * port} gives the protocol id.
   */
  private static String role(ProtocolProvider provider, StorageOption port) {
    String role = port.key().replaceFirst("-?port$", "").replace('-', ' ');
    return role.isEmpty() ? provider.id() : role;
  }

  /** Returns the reasons why the server must not start on a network-reachable address. */
  public List<String> securityProblems(ServerPlan plan) {
    return collect(ListenerRules::danger, plan);
  }

  /** Returns notices about effects of the settings that operators may not expect. */
  public List<String> notices(ServerPlan plan) {
    return collect(ListenerRules::notice, plan);
  }

  private List<String> collect(
      BiFunction<ListenerRules, ServerPlan, Optional<String>> rule, ServerPlan plan) {
    return providers.stream()
        .flatMap(provider -> rule.apply(provider.listeners(), plan).stream())
        .toList();
  }
}
