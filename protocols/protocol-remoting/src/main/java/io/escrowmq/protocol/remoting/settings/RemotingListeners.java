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
 */
public final class RemotingListeners implements ListenerRules {

  private static final String NONE = Integer.toString(RemotingSettings.NO_LISTENER);

  @Override
  public Map<String, String> options(ListenerPlace place, ServerPlan plan) {
    Map<String, String> options = new HashMap<>(plan.of(RemotingOptions.ID));
    String key = RemotingOptions.PORT.key();
    int port = Integer.parseInt(options.getOrDefault(key, RemotingOptions.PORT.standard()));
    options.put(
        key, place.broker() < 0 ? NONE : Integer.toString(place.port(port, place.broker())));
    if (place.number() > 0) {
      options.put(RemotingOptions.NAME_SERVER_PORT.key(), NONE);
      options.put(RemotingOptions.VIP_PORT.key(), "false");
    }
    return options;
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
