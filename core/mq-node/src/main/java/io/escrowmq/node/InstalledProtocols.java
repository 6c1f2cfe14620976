package io.escrowmq.node;

import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.ServerPlan;
import io.escrowmq.spi.storage.StorageOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.function.BiFunction;

/** Protocols and their options; first those whose address is the broker's own, then by id. */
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

  /** Those on the class path. */
  public static InstalledProtocols find() {
    return new InstalledProtocols(
        ServiceLoader.load(ProtocolProvider.class, InstalledProtocols.class.getClassLoader())
            .stream()
            .map(ServiceLoader.Provider::get)
            .toList());
  }

  /** What operators can set, by the protocols' ids. */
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

  /** The options of {@link NodeSettings#protocols} for one listener of each protocol. */
  public Map<String, Map<String, String>> optionsAt(ListenerPlace place, ServerPlan plan) {
    Map<String, Map<String, String>> all = new HashMap<>();
    for (ProtocolProvider provider : providers) {
      Map<String, String> options = new HashMap<>(provider.listeners().options(place, plan));
      Map<String, String> own = new HashMap<>(options);
      own.remove(ListenerRules.ENABLED);
      if (!plan.local() && !plan.insecure() && !provider.isProtected(own)) {
        options.put(NodeSettings.ADDRESS, LOOPBACK);
      }
      all.put(provider.id(), options);
    }
    return all;
  }

  /**
   * The ports that the first listeners need, by what they are for; 0 for any free one. Those that a
   * server can do without are left out.
   */
  public Map<String, Integer> ports(ServerPlan plan) {
    Map<String, Integer> ports = new LinkedHashMap<>();
    for (ProtocolProvider provider : providers) {
      Map<String, String> options = provider.listeners().options(ListenerPlace.FIRST, plan);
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

  /** {@code name-server-port} is that of the name server, {@code port} that of the protocol. */
  private static String role(ProtocolProvider provider, StorageOption port) {
    String role = port.key().replaceFirst("-?port$", "").replace('-', ' ');
    return role.isEmpty() ? provider.id() : role;
  }

  /** Why a server must not start at an address that others reach. */
  public List<String> dangers(ServerPlan plan) {
    return said(ListenerRules::danger, plan);
  }

  /** What operators may not expect of their settings. */
  public List<String> notices(ServerPlan plan) {
    return said(ListenerRules::notice, plan);
  }

  private List<String> said(
      BiFunction<ListenerRules, ServerPlan, Optional<String>> what, ServerPlan plan) {
    return providers.stream()
        .flatMap(provider -> what.apply(provider.listeners(), plan).stream())
        .toList();
  }
}
