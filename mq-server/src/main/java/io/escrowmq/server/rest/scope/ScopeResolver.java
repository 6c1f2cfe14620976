package io.escrowmq.server.rest.scope;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.admin.BrokerConfiguration;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.ResponseHeaders;
import io.escrowmq.server.rest.forwarding.BrokerHttpClient;
import io.escrowmq.server.rest.forwarding.CatalogRouting;
import io.escrowmq.spi.protocol.BrokerServices;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import java.util.Map;
import org.springframework.stereotype.Component;

/**
 * Resolves the {@link ConfigurationScope} of the current request.
 *
 * @param response a proxy for the current thread's response
 */
@Component
public record ScopeResolver(
    BrokerResolver brokers, BrokerHttpClient client, HttpServletResponse response) {

  /**
   * Returns the catalog, unless the client has named one of a cluster's brokers. A single server
   * reads its broker's memory, which also works while the store is down.
   */
  public ConfigurationScope current() {
    return scope(
        brokers.current(),
        brokers.lifecycle().require() instanceof ClusterServer
            ? CatalogRouting.isForCatalog(brokers.request())
            : !CatalogRouting.isRead(brokers.request()));
  }

  /**
   * Returns the scope, without permission checks, for a route that runs on each broker in turn: the
   * first broker creates objects in the catalog, so that the others find them.
   */
  public ConfigurationScope uncheckedForCreation() {
    BrokerServices broker = brokers.unchecked();
    return scope(
        broker,
        !(brokers.lifecycle().require() instanceof ClusterServer cluster)
            || cluster.brokerOf(0).equals(broker.identity().name()));
  }

  /** Whether the request's broker or the catalog has a topic. Checks no permissions. */
  public boolean topicExists(String topic) {
    return brokers.unchecked().topics().route(topic).isPresent()
        || (brokers.lifecycle().require() instanceof ClusterServer cluster
            && cluster.catalog().refresh().topic(topic).isPresent());
  }

  private ConfigurationScope scope(BrokerServices broker, boolean catalog) {
    String name = broker.identity().name();
    List<String> names =
        brokers.lifecycle().require() instanceof ClusterServer cluster
            ? cluster.brokers()
            : List.of(name);
    return new ConfigurationScope(
        broker,
        catalog
            ? BrokerAdmin.of(broker).catalog()
            : new BrokerConfiguration(broker, names.indexOf(name)),
        names,
        (method, path) -> client.request(brokers.request(), method, path, Map.of()),
        pending -> response.setHeader(ResponseHeaders.PENDING_BROKERS, String.join(",", pending)));
  }
}
