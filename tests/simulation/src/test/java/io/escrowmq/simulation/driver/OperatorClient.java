package io.escrowmq.simulation.driver;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.simulation.model.CleanupRules;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.Restriction;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.simulation.model.TopicSettings;
import io.escrowmq.simulation.nodes.NodeSpec;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/** Makes the administrator's requests, and translates settings between the model and the broker. */
public final class OperatorClient {
  /** A page size that includes all results of a query. */
  public static final int MAX_RESULTS = 1_000;

  private final SimulatedBroker broker;

  OperatorClient(SimulatedBroker broker) {
    this.broker = broker;
  }

  public BrokerServices services() {
    return broker.node().broker().as(broker.node().caller(NodeSpec.ADMINISTRATOR));
  }

  public GroupDirectory groups() {
    return services().operations().groups();
  }

  public TransactionDesk transactions() {
    return services().operations().transactionAdmin();
  }

  public MessageDesk messages() {
    return services().operations().messageAdmin();
  }

  public List<MessageDesk.DelayedMessage> delayedMessages() {
    return messages().delayed(Optional.empty(), Optional.empty(), MAX_RESULTS).messages();
  }

  /** Makes a request. Returns empty if one of the broker's guards refuses it, and may do so. */
  public <T> Optional<T> attempt(boolean mayBeRefused, Supplier<T> request) {
    try {
      return Optional.of(request.get());
    } catch (BrokerException e) {
      if (!mayBeRefused
          || (e.code() != ErrorCode.ILLEGAL_OPERATION && e.code() != ErrorCode.INVALID_PARAMETER)) {
        throw e;
      }
      broker.record("guarded", e.code());
      return Optional.empty();
    }
  }

  void setUp(Configuration configuration) {
    if (configuration.users()) {
      createApplicationUser();
      services()
          .authority()
          .users()
          .create(NodeSpec.user(Configuration.EDGE, User.Type.SUPER, User.Status.ENABLED));
    }
    configuration
        .topics()
        .forEach((name, settings) -> {
          // An edge keeps a topic that its link has created and that only the centre fills.
          if (!broker.deployment().link().createsTopic(broker, name)) {
            services().topics().createOrUpdate(configOf(name, settings));
          }
          broker.model().createTopic(name, settingsOf(name));
        });
    configuration.groups().forEach(this::createGroup);
  }

  public void createGroup(GroupSpec group) {
    groups().createOrUpdate(GroupConfig.of(group.name(), GroupModel.DEFAULT_MAX_RETRIES));
    setMode(group);
    broker.model().createGroup(group);
  }

  public void setMode(GroupSpec group) {
    services()
        .consuming()
        .popping()
        .modes()
        .set(new RequestModes.Mode(group.name(), group.topic(), group.pops(), 0));
  }

  /** Writes the group's configuration as the model has it. */
  public void updateGroup(String name) {
    GroupConfig old = groups().find(name).orElseThrow();
    groups()
        .createOrUpdate(
            new GroupConfig(
                name,
                !broker.model().has(Restriction.Kind.GROUP_DISABLED, name),
                old.broadcasts(),
                old.ordered(),
                old.notifies(),
                old.retryQueues(),
                broker.model().group(name).maxRetries(),
                old.attributes(),
                old.others(),
                old.retryPolicy()));
  }

  public void createApplicationUser() {
    services().authority().users().create(applicationUser());
    updatePermissions();
  }

  /** Returns the application's user as the model has it. */
  public User applicationUser() {
    boolean disabled = broker.model().has(Restriction.Kind.USER_DISABLED);
    return NodeSpec.user(
        ApplicationClient.USER,
        User.Type.NORMAL,
        disabled ? User.Status.DISABLED : User.Status.ENABLED);
  }

  /** Writes the application's permissions as the model has them. */
  public void updatePermissions() {
    List<PolicyEntry> entries = new ArrayList<>();
    entries.add(entry("Topic:*", PolicyEntry.Decision.ALLOW));
    entries.add(entry("Group:*", PolicyEntry.Decision.ALLOW));
    broker.model().restrictions().stream()
        .filter(it -> it.kind() == Restriction.Kind.TOPIC_DENIED)
        .forEach(it -> entries.add(entry("Topic:" + it.subject(), PolicyEntry.Decision.DENY)));
    services()
        .authority()
        .acls()
        .update(ApplicationClient.USER, _ -> new Acl(ApplicationClient.USER, entries, List.of()));
  }

  private static PolicyEntry entry(String resources, PolicyEntry.Decision decision) {
    return new PolicyEntry(
        ResourcePattern.parse(resources).orElseThrow(),
        Set.of(Action.PUB, Action.SUB),
        List.of(),
        decision);
  }

  public TopicSettings settingsOf(String topic) {
    TopicConfig config = broker.node().broker().topics().configured(topic).orElseThrow();
    Map<String, String> attributes = config.attributes();
    return new TopicSettings(
        config.readQueues(),
        config.writeQueues(),
        new CleanupRules(
            TopicAttributes.COMPACTION.equals(attributes.get(TopicAttributes.CLEANUP_POLICY)),
            Integer.parseInt(attributes.getOrDefault(TopicAttributes.RESERVE_TIME, "0")),
            attributes.containsKey(TopicAttributes.RETENTION_BYTES)));
  }

  public TopicConfig configOf(String topic, TopicSettings settings) {
    boolean readOnly = broker.model().has(Restriction.Kind.TOPIC_READ_ONLY, topic);
    return new TopicConfig(
        topic,
        settings.readQueues(),
        settings.writeQueues(),
        readOnly ? TopicConfig.READ : TopicConfig.READ | TopicConfig.WRITE,
        0,
        false,
        attributesOf(topic, settings.cleanup()));
  }

  private static Map<String, String> attributesOf(String topic, CleanupRules cleanup) {
    Map<String, String> attributes = new TreeMap<>();
    if (topic.equals(Draft.PRIORITY_TOPIC)) {
      attributes.put(TopicAttributes.MESSAGE_TYPE, "PRIORITY");
    } else if (cleanup.compacted()) {
      attributes.put(TopicAttributes.CLEANUP_POLICY, TopicAttributes.COMPACTION);
      attributes.put(
          TopicAttributes.MIN_COMPACTION_LAG_MS,
          Long.toString(CleanupRules.COMPACTION_LAG.toMillis()));
      attributes.put(
          TopicAttributes.DELETE_RETENTION_MS,
          Long.toString(CleanupRules.TOMBSTONE_RETENTION.toMillis()));
    }
    if (cleanup.retentionHours() > 0) {
      attributes.put(TopicAttributes.RESERVE_TIME, Integer.toString(cleanup.retentionHours()));
    }
    if (cleanup.sizeLimited()) {
      attributes.put(TopicAttributes.RETENTION_BYTES, Long.toString(CleanupRules.SIZE_LIMIT_BYTES));
    }
    return attributes;
  }

  /** Returns the states of a message by group, or empty during an outage. */
  public Optional<List<MessageDesk.Course>> historyOf(StoredMessage message) {
    QueueId queue = message.queueId();
    return broker.unlessOutage(() ->
        messages()
            .courses(broker.node().broker().offsets().look(queue, message.offset(), 1).getFirst()));
  }

  public long lagOf(String group) {
    return BrokerAdmin.of(services()).groups().status(group).lag();
  }
}
