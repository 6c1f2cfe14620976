package io.escrowmq.spi.protocol;

import java.util.Map;
import java.util.Optional;

/**
 * Computes the options of each of a protocol's listeners, such as its port, from the server's
 * settings. Stateless.
 */
@FunctionalInterface
public interface ListenerRules {

  /** The option that every protocol has: {@code false} prevents the protocol from starting. */
  String ENABLED = "enabled";

  /**
   * The value of {@link #ENABLED} that lets the server start without the protocol if the port is in
   * use.
   */
  String IF_PORT_IS_FREE = "if-port-is-free";

  /** Returns the options of one listener, including {@link #ENABLED} if that option has a value. */
  Map<String, String> options(ListenerPlace place, ServerPlan plan);

  /**
   * Returns the reason why the server must not start on a network-reachable address unless the
   * operator accepts the risk. Most protocols return empty, because the server binds a listener
   * that is not {@link ProtocolProvider#isProtected protected} to the loopback address instead of
   * refusing to start.
   */
  default Optional<String> danger(ServerPlan plan) {
    return Optional.empty();
  }

  /** Returns a notice about an effect of these settings that operators may not expect. */
  default Optional<String> notice(ServerPlan plan) {
    return Optional.empty();
  }
}
