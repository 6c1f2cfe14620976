package io.escrowmq.protocol.http;

import io.escrowmq.protocol.net.PortSettings;
import io.escrowmq.protocol.net.SecondaryListenerRules;
import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ServerPlan;
import java.util.Map;
import java.util.Optional;

/**
 * The listener rules of {@link SecondaryListenerRules}, with one more default: browsers may use the
 * same host names as for the operator console.
 */
final class HttpListenerRules implements ListenerRules {

  private static final SecondaryListenerRules SECONDARY =
      new SecondaryListenerRules(HttpProtocolProvider.ID);

  @Override
  public Map<String, String> options(ListenerPlace place, ServerPlan plan) {
    Map<String, String> options = SECONDARY.options(place, plan);
    options.putIfAbsent(PortSettings.ALLOWED_HOSTS, String.join(",", plan.hostNames()));
    return options;
  }

  @Override
  public Optional<String> notice(ServerPlan plan) {
    return SECONDARY.notice(plan, "HTTP", "applications over HTTP");
  }
}
