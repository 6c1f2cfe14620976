package io.escrowmq.protocol.grpc.settings;

import io.escrowmq.protocol.net.SecondaryListenerRules;
import io.escrowmq.protocol.net.TlsMode;
import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ServerPlan;
import java.util.Map;
import java.util.Optional;

/**
 * Like {@link SecondaryListenerRules}, with a default TLS mode that is as strict as that of the
 * server's other listeners.
 */
public final class GrpcListenerRules implements ListenerRules {

  private static final String ID = GrpcOptions.ID;
  private static final String REMOTING = "remoting";
  private static final SecondaryListenerRules SECONDARY = new SecondaryListenerRules(ID);

  @Override
  public Map<String, String> options(ListenerPlace place, ServerPlan plan) {
    Map<String, String> options = SECONDARY.options(place, plan);
    options.put(GrpcOptions.TLS.key(), tls(plan));
    return options;
  }

  /**
   * Returns the configured TLS mode. The default is permissive if the server is bound to loopback
   * or remoting accepts plaintext, and otherwise enforced.
   */
  private static String tls(ServerPlan plan) {
    boolean open = plan.isOn(REMOTING) && !TlsMode.isEnforced(plan.of(REMOTING));
    return plan.of(ID)
        .getOrDefault(GrpcOptions.TLS.key(), open || plan.local() ? "permissive" : "enforced");
  }

  @Override
  public Optional<String> danger(ServerPlan plan) {
    return plan.isOn(ID) && !tls(plan).equals("enforced")
        ? Optional.of(
            "gRPC clients may connect without TLS (escrowmq.grpc.tls=enforced refuses them)")
        : Optional.empty();
  }

  @Override
  public Optional<String> notice(ServerPlan plan) {
    return SECONDARY.notice(plan, "gRPC", "gRPC clients");
  }
}
