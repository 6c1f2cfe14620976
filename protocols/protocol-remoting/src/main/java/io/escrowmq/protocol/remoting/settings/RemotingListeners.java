package io.escrowmq.protocol.remoting.settings;

import io.escrowmq.protocol.net.TlsMode;
import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ServerPlan;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The listener rules of the remoting protocol. Only the first listener has the name server role,
 * and a listener that is only a name server has no broker port.
 *
 * <p>Broker n listens on {@code port} + n. A client with the VIP channel subtracts 2 from the port
 * in its route, and would reach broker n - 2. To prevent that, routes name a second port for the
 * third and further brokers, below the VIP ports of the previous brokers. A firewall may block
 * those ports, so a server on a network uses them only if {@code vip-port} is set.
 */
public final class RemotingListeners implements ListenerRules {

  /** A client with the VIP channel connects to the port in its route minus this number. */
  public static final int VIP_PORT_DISTANCE = 2;

  /** The remedy for a client that cannot reach a broker through the VIP channel. */
  public static final String VIP_REMEDY =
      "set rocketmq.config.isVIPChannel=false in rocketmq-dashboard, and"
          + " -Dcom.rocketmq.sendMessageWithVIPChannel=false in Java clients";

  /** The key of the port that routes name. Operators cannot set this option. */
  static final String ROUTE_PORT = "route-port";

  private static final String NONE = Integer.toString(RemotingSettings.NO_LISTENER);

  @Override
  public Map<String, String> options(ListenerPlace place, ServerPlan plan) {
    Map<String, String> options = new HashMap<>(plan.of(RemotingOptions.ID));
    String key = RemotingOptions.PORT.key();
    int port = port(plan);
    options.put(
        key, place.broker() < 0 ? NONE : Integer.toString(place.port(port, place.broker())));
    if (place.number() > 0) {
      options.put(RemotingOptions.NAME_SERVER_PORT.key(), NONE);
    }
    if (place.broker() >= 0 && !place.anyPort() && separatesVipPorts(plan)) {
      // Each pair of brokers needs four ports.
      options.put(
          ROUTE_PORT, Integer.toString(port - 4 * (place.broker() / 2) + place.broker() % 2));
    } else if (place.broker() >= VIP_PORT_DISTANCE) {
      options.put(RemotingOptions.VIP_PORT.key(), "false");
    }
    return options;
  }

  private static int port(ServerPlan plan) {
    return Integer.parseInt(
        plan.of(RemotingOptions.ID)
            .getOrDefault(RemotingOptions.PORT.key(), RemotingOptions.PORT.standard()));
  }

  private static boolean hasVipPorts(ServerPlan plan) {
    return port(plan) > 0
        && !"false".equals(plan.of(RemotingOptions.ID).get(RemotingOptions.VIP_PORT.key()));
  }

  private static boolean separatesVipPorts(ServerPlan plan) {
    return hasVipPorts(plan)
        && (plan.local()
            || plan.of(RemotingOptions.ID).containsKey(RemotingOptions.VIP_PORT.key()));
  }

  @Override
  public Optional<String> notice(ServerPlan plan) {
    boolean complete = plan.severalBrokers() ? separatesVipPorts(plan) : hasVipPorts(plan);
    if (complete || !plan.isOn(RemotingOptions.ID)) {
      return Optional.empty();
    }
    return Optional.of(
        (hasVipPorts(plan) ? "Only the first two brokers have" : "The brokers have no")
            + " VIP ports, which rocketmq-dashboard and old Java clients use by default. Set"
            + " escrowmq.remoting.vip-port=true with a fixed port (docs/reference/rocketmq-compatibility.md"
            + " lists the ports), or "
            + VIP_REMEDY);
  }

  @Override
  public Optional<String> danger(ServerPlan plan) {
    if (!plan.isOn(RemotingOptions.ID) || TlsMode.isEnforced(plan.of(RemotingOptions.ID))) {
      return Optional.empty();
    }
    String replays =
        plan.asksWho()
            ? ", and anyone who can read such a connection can replay its signed requests,"
                + " also as requests of another type"
            : "";
    return Optional.of(
        "RocketMQ clients may connect without TLS"
            + replays
            + " (escrowmq.remoting.tls=enforced refuses them)");
  }
}
