package io.escrowmq.simulation.model;

import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Everything that one broker has promised. A backup of the broker takes a {@link #copy}. */
public final class BrokerModel {
  private final String site;
  private final Duration defaultRetention;
  private final Map<String, TopicModel> topics = new TreeMap<>();
  private final Map<String, GroupModel> groups = new TreeMap<>();
  private final HeldMessages held = new HeldMessages(this::accept);
  private final List<Restriction> restrictions = new ArrayList<>();
  private final Map<String, List<SentMessage>> idempotentSends = new HashMap<>();

  /** The queues that a link has read. */
  private final Set<QueueId> linkedQueues = new HashSet<>();

  public BrokerModel(String site, Duration defaultRetention) {
    this.site = site;
    this.defaultRetention = defaultRetention;
  }

  public BrokerModel copy() {
    BrokerModel copy = new BrokerModel(site, defaultRetention);
    topics.forEach((name, topic) -> copy.topics.put(name, topic.copy()));
    groups.forEach(
        (name, group) -> copy.groups.put(name, group.copy(copy.topic(group.spec().topic()))));
    copy.linkedQueues.addAll(linkedQueues);
    copy.held.copyFrom(held);
    copy.restrictions.addAll(restrictions);
    copy.idempotentSends.putAll(idempotentSends);
    return copy;
  }

  public String site() {
    return site;
  }

  public Duration defaultRetention() {
    return defaultRetention;
  }

  public TopicModel topic(String name) {
    return topics.get(name);
  }

  public List<TopicModel> topics() {
    return List.copyOf(topics.values());
  }

  public GroupModel group(String name) {
    return groups.get(name);
  }

  public List<GroupModel> groups() {
    return List.copyOf(groups.values());
  }

  public List<GroupModel> groupsOf(String topic) {
    return groups.values().stream().filter(it -> it.spec().topic().equals(topic)).toList();
  }

  public HeldMessages held() {
    return held;
  }

  public Set<QueueId> linkedQueues() {
    return linkedQueues;
  }

  public void createTopic(String name, TopicSettings settings) {
    topics.put(name, new TopicModel(name, site, settings, defaultRetention));
  }

  public void deleteTopic(String name) {
    topic(name).delete();
    topic(name).setDefaultRetention(defaultRetention);
    held.delayed().stream().filter(it -> it.message().topic().equals(name)).forEach(held::cancel);
    groupsOf(name).forEach(GroupModel::forgetProgress);
    restrictions.remove(new Restriction(Restriction.Kind.TOPIC_READ_ONLY, name));
  }

  /** Creates a group, or replaces a deleted group and all of its state. */
  public void createGroup(GroupSpec spec) {
    groups.put(spec.name(), new GroupModel(spec, topic(spec.topic()), defaultRetention));
    restrictions.removeIf(it -> it.subject().equals(spec.name()));
  }

  /** Records that a message must be visible from now on. */
  public void accept(SentMessage message) {
    topic(message.topic()).expect(message);
  }

  /** Returns the messages that were accepted under an idempotency key. */
  public List<SentMessage> sentWith(String idempotencyKey) {
    return idempotentSends.getOrDefault(idempotencyKey, List.of());
  }

  /** Accepts those of the messages that were not yet accepted under the idempotency key. */
  public void acceptOnce(String idempotencyKey, List<SentMessage> messages) {
    messages.stream().skip(sentWith(idempotencyKey).size()).forEach(this::accept);
    idempotentSends.put(idempotencyKey, List.copyOf(messages));
  }

  /** Checks and adopts a complete reading of a topic; see {@link TopicModel#reconcile}. */
  public TopicModel.Changes reconcile(
      String topic, List<StoredMessage> reading, Predicate<StoredMessage> givenUp, long nowMs) {
    Predicate<StoredMessage> kept =
        message -> groupsOf(topic).stream().anyMatch(it -> it.keeps(message));
    TopicModel.Changes changes = topic(topic).reconcile(reading, givenUp, kept, nowMs);
    topic(topic).trackResize(isResizing(topic), changes.added());
    groupsOf(topic).forEach(group -> group.apply(changes, nowMs));
    return changes;
  }

  public List<Restriction> restrictions() {
    return List.copyOf(restrictions);
  }

  public void setRestricted(Restriction restriction, boolean inForce) {
    restrictions.remove(restriction);
    if (inForce) {
      restrictions.add(restriction);
    }
  }

  public boolean has(Restriction.Kind kind) {
    return restrictions.stream().anyMatch(it -> it.kind() == kind);
  }

  public boolean has(Restriction.Kind kind, String subject) {
    return restrictions.contains(new Restriction(kind, subject));
  }

  public boolean mayAccess(String topic) {
    return !has(Restriction.Kind.USER_DISABLED) && !has(Restriction.Kind.TOPIC_DENIED, topic);
  }

  public boolean maySend(String topic) {
    return mayAccess(topic) && !has(Restriction.Kind.TOPIC_READ_ONLY, topic);
  }

  /** Whether keyed sends may have to wait for a transaction from before a resize. */
  public boolean isResizing(String topic) {
    return held.inTransactions()
        .anyMatch(it -> it.topic().equals(topic) && it.layout() < topic(topic).layout());
  }

  /** Whether only a quota can delay or refuse a send. */
  public boolean mustAccept(String topic) {
    return maySend(topic) && !isResizing(topic);
  }

  public boolean mayConsume(GroupSpec group) {
    return mayAccess(group.topic())
        && !has(Restriction.Kind.GROUP_DISABLED, group.name())
        && !has(Restriction.Kind.GROUP_FORBIDDEN, group.name());
  }
}
