package io.escrowmq.server.rest;

import io.escrowmq.archive.ArchiveAdmin;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.http.api.TransactionHandlers;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.node.RunningServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.ArchiveTier;
import jakarta.servlet.http.HttpServletRequest;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Resolves the broker of a request: the only broker or, if servers share a store, the broker that
 * the parameter {@code broker} names.
 *
 * @param request a proxy for the current thread's request
 */
@Component
public record BrokerResolver(
    NodeLifecycle lifecycle, HttpServletRequest request, RestCaller caller) {

  /** The request parameter with a broker's name. */
  public static final String BROKER = "broker";

  /** Returns the broker of the current request, restricted to the caller's permissions. */
  public BrokerServices current() {
    return unchecked().as(caller.current());
  }

  /** Returns a topic of the current request's broker, or rejects the request with 404. */
  public TopicConfig topic(String name) {
    return current().topics().configured(name).orElseThrow(() -> NotFoundErrors.topic(name));
  }

  /**
   * Rejects the request with 404 unless the consumer group exists. Every group has a retry topic,
   * which identifies the group.
   */
  public void requireGroup(String name) {
    if (current().topics().configured(TopicNames.retryOf(name)).isEmpty()) {
      throw NotFoundErrors.group(name);
    }
  }

  /**
   * Returns the transaction and check-back handlers for the current request's broker and caller.
   */
  public TransactionHandlers transactions() {
    InetSocketAddress address = new InetSocketAddress(caller.address(), request.getRemotePort());
    return new TransactionHandlers(current(), caller.identity(), caller.current().user(), address);
  }

  /**
   * Returns the broker of shard 0, or the only broker, restricted to the caller's permissions. For
   * routes with {@link AnsweredBy.RouteTarget#FIRST_BROKER}.
   */
  public BrokerServices first() {
    RunningServer server = lifecycle.require();
    return (server instanceof ClusterServer cluster
            ? local(cluster, cluster.brokerOf(0))
            : server.services())
        .as(caller.current());
  }

  /** Rejects a position or receipt that names another broker than the one that would use it. */
  public static void requireOwn(BrokerServices broker, @Nullable String named) {
    if (named != null && !named.equals(broker.identity().name())) {
      throw ApiException.invalid(
          "The request went to broker "
              + broker.identity().name()
              + ", but has an entry of broker "
              + named,
          "Omit ?broker= (command line: --broker).");
    }
  }

  /**
   * Returns NAME of the path {@code /api/v1/objects/NAME/...}, for merge functions, which run
   * before a controller.
   */
  public String nameInPath() {
    return request.getServletPath().split("/", -1)[4];
  }

  /** Returns the archive of the current request's broker; empty if the server has no archive. */
  public Optional<ArchiveAdmin> archive() {
    return Optional.ofNullable(lifecycle.require().archives().get(unchecked().identity().name()));
  }

  /** Returns the retention rules of the current broker's archive. */
  public ArchiveTier archiveTier() {
    return archive().map(ArchiveAdmin::tier).orElse(ArchiveTier.NONE);
  }

  /** Returns all brokers on this server, restricted to the caller's permissions. */
  public List<BrokerServices> local() {
    return NodeLifecycle.brokers(lifecycle.require()).stream()
        .map(broker -> broker.as(caller.current()))
        .toList();
  }

  /**
   * Whether the current request targets a single broker. False if the response combines the data of
   * several brokers.
   */
  public boolean targetsOneBroker() {
    return !(lifecycle.require() instanceof ClusterServer) || request.getParameter(BROKER) != null;
  }

  /** Returns the name of the current request's broker if the cluster has several brokers. */
  public Optional<String> brokerNameIfSeveral() {
    return Optional.ofNullable(request.getParameter(BROKER))
        .filter(_ ->
            lifecycle.require() instanceof ClusterServer cluster && cluster.brokers().size() > 1);
  }

  /**
   * Whether a consumer group belongs to a stream application. Skips the permission check, so that a
   * caller who may view the group needs no further permission.
   */
  public boolean isStreamApplication(String group) {
    return !unchecked().streams().inputs(group).isEmpty();
  }

  /**
   * Returns the broker of the current request without permission checks. Use it only after the
   * caller's permission was checked, for example to create the topics that an allowed SQL job
   * writes.
   */
  public BrokerServices unchecked() {
    String name = request.getParameter(BROKER);
    if (lifecycle.require() instanceof ClusterServer cluster && name != null) {
      return local(cluster, name);
    }
    return lifecycle.require().services();
  }

  private static BrokerServices local(ClusterServer cluster, String name) {
    return cluster
        .localBroker(name)
        .orElseThrow(() ->
            ApiException.unavailable(
                "NOT_SERVING",
                "Broker " + name + " is no longer running on this server",
                "Retry the request."));
  }
}
