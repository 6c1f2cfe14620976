package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ServerPlan;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Derives the listener options of a protocol that is served in addition to RocketMQ's remoting
 * protocol. If unset, the certificate and a port of 0 are taken from the remoting settings, so that
 * a configuration written only for remoting needs no changes. The protocol must have the options
 * {@code port}, {@code tls-certificate} and {@code tls-key}.
 *
 * @param protocol the id of the protocol
 */
public record SecondaryListenerRules(String protocol) {

  private static final String REMOTING = "remoting";
  private static final String PORT = "port";
  private static final String ANY_PORT = "0";
  private static final String CERTIFICATE = "tls-certificate";
  private static final String KEY = "tls-key";

  /** Returns the options of one listener, as a mutable map. */
  public Map<String, String> options(ListenerPlace place, ServerPlan plan) {
    Map<String, String> options = new HashMap<>(plan.of(protocol));
    Optional<String> port = port(plan);
    boolean on = plan.isOn(protocol) && !lacksPort(plan);
    options.put(
        ListenerRules.ENABLED,
        on && port.isEmpty() ? ListenerRules.IF_PORT_IS_FREE : Boolean.toString(on));
    port.map(set -> place.port(Integer.parseInt(set), place.number()))
        .ifPresent(own -> options.put(PORT, Integer.toString(own)));
    if (!options.containsKey(CERTIFICATE) && !options.containsKey(KEY)) {
      plan.of(REMOTING)
          .forEach((name, file) -> {
            if (name.equals(CERTIFICATE) || name.equals(KEY)) {
              options.put(name, file);
            }
          });
    }
    return options;
  }

  private Optional<String> port(ServerPlan plan) {
    return Optional.ofNullable(plan.of(protocol).get(PORT))
        .or(() -> Optional.ofNullable(plan.of(REMOTING).get(PORT)).filter(ANY_PORT::equals));
  }

  /**
   * Returns the notice for operators if the protocol is off because it has no configured port.
   *
   * @param name the protocol's name in the notice
   * @param clients describes the clients that the protocol would serve
   */
  public Optional<String> notice(ServerPlan plan, String name, String clients) {
    return lacksPort(plan)
        ? Optional.of(
            ("%s is off: this server appears to its clients as several brokers; set"
                    + " escrowmq.%s.port to serve %s too")
                .formatted(name, protocol, clients))
        : Optional.empty();
  }

  /**
   * Returns whether the server appears as several brokers and this protocol has no configured port.
   * The protocol is then off. Each broker needs its own listener, and a default port that is in use
   * is skipped, so clients could silently miss one broker's queues.
   */
  private boolean lacksPort(ServerPlan plan) {
    return plan.isOn(protocol) && plan.severalBrokers() && port(plan).isEmpty();
  }
}
