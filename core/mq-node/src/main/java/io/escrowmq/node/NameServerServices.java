package io.escrowmq.node;

import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.node.catalog.ServerCatalog;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.Routes.Route;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.access.CheckedBroker;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The services behind a cluster's name server listener. Route lookups are answered; broker-specific
 * requests are rejected with the addresses of the brokers.
 */
record NameServerServices(
    Supplier<BrokerIdentity> currentIdentity,
    TopicServices topics,
    SendServices sending,
    ConsumeServices consuming,
    GroupServices groups,
    OffsetServices offsets,
    Operations operations,
    Authority authority)
    implements BrokerServices {

  /** Creates the services. All users of the cluster may log in to the name server. */
  static NameServerServices of(
      Supplier<BrokerIdentity> identity,
      ClusterRoutes routes,
      SecuritySettings security,
      Supplier<List<Authority>> localAuthorities,
      ServerCatalog catalog) {
    BrokerRequestRejector rejector = new BrokerRequestRejector(routes::shards, routes::group);
    return new NameServerServices(
        identity,
        new ClusterTopics(routes, rejector),
        rejector.sending(),
        rejector.refusing(ConsumeServices.class),
        rejector.groups(),
        rejector.refusing(OffsetServices.class),
        rejector.operations(),
        new ClusterAuthority(security, localAuthorities, catalog, rejector));
  }

  @Override
  public BrokerIdentity identity() {
    return currentIdentity.get();
  }

  @Override
  public boolean isNameServer() {
    return true;
  }

  @Override
  public BrokerServices as(Caller caller) {
    return CheckedBroker.of(this, caller);
  }

  /** A read-only view of the topics of all brokers. */
  private record ClusterTopics(ClusterRoutes routes, BrokerRequestRejector rejector)
      implements TopicServices {

    @Override
    public Optional<TopicConfig> route(String topic) {
      return routes.of(topic).stream().findFirst().map(Route::topic);
    }

    @Override
    public List<TopicConfig> list() {
      return routes.topics();
    }

    @Override
    public void createOrUpdate(TopicConfig topic) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "topics must be created on each broker, not on the name server; the brokers are at "
              + rejector.brokerAddresses(),
          "If auto-creation is enabled, send a message to the topic; otherwise create it on"
              + " each broker (mqadmin updateTopic -c does that).");
    }

    @Override
    public void delete(String topic) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "topics must be deleted on each broker, not on the name server; the brokers are at "
              + rejector.brokerAddresses(),
          "Delete it on each broker (mqadmin deleteTopic -c does that).");
    }
  }
}
