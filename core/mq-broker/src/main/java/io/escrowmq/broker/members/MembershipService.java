package io.escrowmq.broker.members;

import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.topics.GroupRateLimiter;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.readers.PermitRequest;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers clients and their group memberships from heartbeats. */
public final class MembershipService implements GroupServices, BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(MembershipService.class);

  private final Registry registry;
  private final TopicManager topics;
  private final GroupRateLimiter rateLimiter;
  private final FilterCompiler filters;
  private final BiConsumer<Heartbeat.Consumer, Subscription> startGroup;

  public MembershipService(
      Registry registry,
      TopicManager topics,
      GroupRateLimiter rateLimiter,
      FilterCompiler filters,
      BiConsumer<Heartbeat.Consumer, Subscription> startGroup) {
    this.registry = registry;
    this.topics = topics;
    this.rateLimiter = rateLimiter;
    this.filters = filters;
    this.startGroup = startGroup;
  }

  /** The four registries of groups, clients, consumers and producers. */
  public static final class Registry {

    private final GroupTable table;
    private final ClientRegistry clients;
    private final ConsumerGroups consumers;
    private final ProducerGroups producers;

    public Registry(
        GroupTable table,
        ClientRegistry clients,
        ConsumerGroups consumers,
        ProducerGroups producers) {
      this.table = table;
      this.clients = clients;
      this.consumers = consumers;
      this.producers = producers;
    }

    public GroupTable table() {
      return table;
    }

    public ClientRegistry clients() {
      return clients;
    }

    public ConsumerGroups consumers() {
      return consumers;
    }

    public ProducerGroups producers() {
      return producers;
    }
  }

  @Override
  public boolean heartbeat(ClientConnection connection, Heartbeat heartbeat) {
    ClientEndpoint member = new ClientEndpoint(connection, heartbeat.clientId());
    registry.clients().recordHeartbeat(member);
    heartbeat.producerGroups().forEach(group -> registry.producers().join(member, group));
    boolean changed = false;
    for (Heartbeat.Consumer consumer : heartbeat.consumers()) {
      changed |= join(member, consumer);
    }
    if (!connection.isOpen()) {
      // The connection closed during registration, and its close event may have been handled before
      // the member was added.
      connectionClosed(connection);
    }
    return changed;
  }

  @Override
  public void unregister(
      ClientConnection connection, String clientId, String producerGroup, String consumerGroup) {
    ClientEndpoint member = new ClientEndpoint(connection, clientId);
    if (!producerGroup.isEmpty()) {
      registry.producers().leave(member, producerGroup);
    }
    if (!consumerGroup.isEmpty()) {
      registry.consumers().leave(member, consumerGroup);
    }
  }

  @Override
  public void connectionClosed(ClientConnection connection) {
    registry.clients().remove(connection);
    registry.producers().leaveAll(connection);
    registry.consumers().leaveAll(connection);
  }

  @Override
  public List<String> members(String consumerGroup) {
    return registry.consumers().members(consumerGroup);
  }

  @Override
  public List<String> assignableMembers(String consumerGroup) {
    return registry.consumers().assignableMembers(consumerGroup);
  }

  @Override
  public List<String> mixedModeTopics(String consumerGroup) {
    return registry.consumers().modes().mixedTopics(consumerGroup);
  }

  @Override
  public List<String> sharedClientIds(String consumerGroup) {
    return registry.consumers().sharedIds(consumerGroup);
  }

  @Override
  public void checkSubscription(String consumerGroup, Subscription subscription) {
    MessageFilter _ = filters.of(subscription);
  }

  @Override
  public PermitRequest.Result permit(PermitRequest request) {
    // Only existing topics and groups have a state, which bounds its size.
    List<String> existing =
        request.topics().stream()
            .filter(it -> topics.queueCount(it) > 0)
            .distinct()
            .sorted()
            .toList();
    List<String> known =
        existing.isEmpty() ? List.of(topics.require(request.topics().getFirst()).name()) : existing;
    String group = request.consumerGroup();
    registry.table().require(group);
    OutageTracker outages = registry.consumers().outages();
    return switch (request.subject()) {
      case PermitRequest.Calls calls ->
          rateLimiter.reserve(group, registry.table().stored(group), known.getFirst(), calls);
      case PermitRequest.Paused paused -> outages.onPaused(group, known, paused);
      case PermitRequest.Recovered _ -> {
        outages.onRecovered(group, known);
        yield PermitRequest.Step.RESUME;
      }
    };
  }

  @Override
  public void loadState() {
    registry.consumers().filters().load(filters);
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.everyScan("removing ended outages", registry.consumers().outages()::expire);
    tasks.everyScan("scanning the clients", this::expire);
    tasks.everyScan("refreshing the groups' findings", registry.consumers().popDrops()::refresh);
    tasks.everyScan("storing the groups' filters", registry.consumers().filters()::store);
  }

  @Override
  public void onTopicDeleted(String topic) {
    registry.consumers().filters().remove(it -> it.topic().equals(topic));
  }

  @Override
  public void onGroupDeleted(String group, boolean withOffsets) {
    registry.consumers().modes().remove(group);
  }

  /** Removes the clients whose heartbeats have timed out. */
  private void expire() {
    for (ClientConnection silent : registry.clients().timedOutConnections()) {
      LOG.info(
          "client on {} exceeded the heartbeat timeout and is removed from its groups",
          silent.id());
      connectionClosed(silent);
    }
  }

  private boolean join(ClientEndpoint member, Heartbeat.Consumer consumer) {
    try {
      registry.table().ensure(consumer.group(), consumer.temporary(), topics);
    } catch (BrokerException e) {
      // The failure is only logged, so that the client's other groups are not affected. Pulls for
      // this group will fail and report the cause.
      LOG.warn("client {} could not join its group: {}", member.clientId(), e.describe());
      return false;
    }
    // Store the start offsets first, because the member may query its offsets as soon as it is
    // registered.
    List<Subscription> added = registry.consumers().added(member, consumer);
    added.forEach(it -> storeStartOffsets(consumer, it));
    boolean changed = registry.consumers().join(member, consumer);
    boolean isNew = changed || !added.isEmpty();
    Map<String, Subscription> byTopic = ConsumerGroups.newestByTopic(consumer);
    registry
        .consumers()
        .filters()
        .retainTopics(member.connection(), consumer.group(), byTopic.keySet());
    byTopic.values().forEach(it -> registerFilter(member, consumer, it, isNew));
    return changed;
  }

  /**
   * Tracks the filter of a member, which sends no requests while it is busy or has no queue. A
   * client with an invalid filter stays in its group, but its pulls will be rejected.
   */
  private void registerFilter(
      ClientEndpoint member,
      Heartbeat.Consumer consumer,
      Subscription subscription,
      boolean isNew) {
    try {
      MessageFilter filter = filters.of(subscription);
      GroupFilterTracker tracker = registry.consumers().filters();
      // A pull consumer that passes a filter with each pull registers its topics with "*".
      boolean known =
          consumer.type() == Heartbeat.ConsumeType.PASSIVELY
              || consumer.pops()
              || !filter.matchesAll();
      if (known && consumer.model() == Heartbeat.MessageModel.CLUSTERING) {
        tracker.onHeartbeat(member.connection(), consumer.group(), subscription, filter);
      } else {
        tracker.onUnknownFilter(member.connection(), consumer.group(), subscription.topic());
      }
    } catch (BrokerException e) {
      if (isNew) {
        LOG.warn(
            "client {} of group {} has an invalid filter and will receive no messages: {}",
            member.clientId(),
            consumer.group(),
            e.describe());
      }
    }
  }

  private void storeStartOffsets(Heartbeat.Consumer consumer, Subscription subscription) {
    try {
      startGroup.accept(consumer, subscription);
    } catch (RuntimeException e) {
      // Consumption continues while the store rejects writes; the offset is kept in memory.
      LOG.warn(
          "the start offsets of group {} for topic {} could not be stored: {}",
          consumer.group(),
          subscription.topic(),
          e.getMessage());
    }
  }
}
