package io.escrowmq.server.rest;

import io.escrowmq.http.api.TransactionHandlers;
import io.escrowmq.node.EscrowCluster;
import io.escrowmq.node.RunningServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.spi.protocol.BrokerServices;
import jakarta.servlet.http.HttpServletRequest;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;

/**
 * The broker that a request is about: the only one, or where servers share a store the one that the
 * parameter {@code broker} names.
 *
 * @param request stands for the one that the current thread works on
 */
@Component
public record Doors(NodeLifecycle lifecycle, HttpServletRequest request, RestCaller caller) {

  /** The request parameter with a broker's name. */
  static final String BROKER = "broker";

  /** The broker of the current request; it lets a caller do what that user may do. */
  public BrokerServices current() {
    return broker().as(caller.current());
  }

  /** The transaction and check routes of the current request's broker and caller. */
  TransactionHandlers transactions() {
    InetSocketAddress address = new InetSocketAddress(caller.address(), request.getRemotePort());
    return new TransactionHandlers(current(), caller.identity(), caller.current().user(), address);
  }

  /** The broker of the first shard, or the only one, for a route that it answers. */
  public BrokerServices first() {
    RunningServer server = lifecycle.require();
    return (server instanceof EscrowCluster cluster
            ? here(cluster, cluster.brokerOf(0))
            : server.door())
        .as(caller.current());
  }

  /** All brokers that this server serves, as the caller may use them. */
  public List<BrokerServices> here() {
    return NodeLifecycle.brokers(lifecycle.require()).stream()
        .map(broker -> broker.as(caller.current()))
        .toList();
  }

  /**
   * False where several brokers answer the current request together, with what all of them know.
   */
  boolean toOneBroker() {
    return !(lifecycle.require() instanceof EscrowCluster) || request.getParameter(BROKER) != null;
  }

  /** The name of the current request's broker, if there are others. */
  Optional<String> oneOfSeveral() {
    return Optional.ofNullable(request.getParameter(BROKER))
        .filter(_ ->
            lifecycle.require() instanceof EscrowCluster cluster && cluster.brokers().size() > 1);
  }

  /** Whether a consumer group is that of a stream application; whoever sees the group may know. */
  boolean isStreamApplication(String group) {
    return !broker().streams().inputs(group).isEmpty();
  }

  private BrokerServices broker() {
    String name = request.getParameter(BROKER);
    if (lifecycle.require() instanceof EscrowCluster cluster && name != null) {
      return here(cluster, name);
    }
    return lifecycle.require().door();
  }

  private static BrokerServices here(EscrowCluster cluster, String name) {
    return cluster
        .brokerHere(name)
        .orElseThrow(() ->
            new ApiException(
                HttpStatus.SERVICE_UNAVAILABLE,
                "NOT_SERVING",
                "Broker " + name + " has just left this server",
                "Ask again."));
  }
}
