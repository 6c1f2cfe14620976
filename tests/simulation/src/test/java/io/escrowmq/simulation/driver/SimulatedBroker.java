package io.escrowmq.simulation.driver;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.simulation.model.BrokerModel;
import io.escrowmq.simulation.model.CleanupRules;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.simulation.nodes.Engine;
import io.escrowmq.simulation.nodes.SimulatedNode;
import io.escrowmq.spi.protocol.BrokerException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** One node together with its model and its clients. Steps act on this class. */
public final class SimulatedBroker {
  private final Deployment deployment;
  private final SimulatedNode node;
  private final ApplicationClient client = new ApplicationClient(this);
  private final OperatorClient operator = new OperatorClient(this);
  private final LogInspector inspector = new LogInspector(this);
  private final Map<String, GroupConsumer> consumers = new HashMap<>();
  private BrokerModel model;
  private Optional<Backup> backup = Optional.empty();
  private boolean restored;

  /** A backup of the store, and the promises that a restore returns to. */
  private record Backup(SimulatedNode.Backup store, BrokerModel model) {}

  SimulatedBroker(Deployment deployment, SimulatedNode node) {
    this.deployment = deployment;
    this.node = node;
    this.model = new BrokerModel(node.spec().site().name(), node.spec().defaultRetention());
  }

  public String name() {
    return node.spec().name();
  }

  public Deployment deployment() {
    return deployment;
  }

  public SimulatedNode node() {
    return node;
  }

  public BrokerModel model() {
    return model;
  }

  public ApplicationClient client() {
    return client;
  }

  public OperatorClient operator() {
    return operator;
  }

  public LogInspector inspector() {
    return inspector;
  }

  public long nowMs() {
    return deployment.nowMs();
  }

  public GroupConsumer consumer(String group) {
    GroupSpec spec = model.group(group).spec();
    return consumers.computeIfAbsent(group, _ -> newConsumer(spec));
  }

  private GroupConsumer newConsumer(GroupSpec spec) {
    return spec.pops() ? new PopConsumer(this, spec) : new PullConsumer(this, spec);
  }

  /** Lets a consumer of the other mode take messages, while the group's consumer keeps running. */
  public int consumeInOtherMode(GroupModel group, int limit) {
    GroupSpec own = group.spec();
    group.changeMode(own.pops() ? GroupSpec.Mode.PULL : GroupSpec.Mode.ORDERED_POP);
    GroupConsumer other = newConsumer(group.spec());
    int received = other.consume(limit, Reaction.ACKNOWLEDGE);
    other.disconnect();
    group.changeMode(own.mode());
    return received;
  }

  /** Ends the group's consumer, which forgets its positions and receipts. */
  public void stopConsumer(GroupSpec group) {
    Optional.ofNullable(consumers.remove(group.name())).ifPresent(GroupConsumer::disconnect);
    if (group.mode() == GroupSpec.Mode.BROADCAST) {
      model.group(group.name()).forgetProgress();
    }
  }

  public boolean hasBackup() {
    return backup.isPresent();
  }

  boolean wasRestored() {
    return restored;
  }

  public void backUp() {
    backup = Optional.of(new Backup(node.backUp(), model.copy()));
  }

  public void restore(Engine engine) {
    Backup from = backup.orElseThrow();
    backup = Optional.empty();
    BrokerModel replaced = model;
    model = from.model().copy();
    model.groups().forEach(group -> stopConsumer(group.spec()));
    node.restore(from.store(), engine);
    restored = true;
    deployment.link().onRestore(this, replaced);
  }

  /** Whether an outage of the bucket can prevent a read of the message. */
  public boolean mayBeUnreachable(StoredMessage message) {
    return !node.isBucketReachable() && mayBeOnlyInArchive(message);
  }

  /**
   * The messages of a formerly compacted topic lose their local copies as soon as they are
   * uploaded.
   */
  public boolean mayBeOnlyInArchive(StoredMessage message) {
    return node.spec().archive()
        && message.hasAge(
            model.topic(message.sent().topic()).wasCompacted(message)
                ? CleanupRules.COMPACTION_LAG
                : Engine.RETENTION,
            nowMs());
  }

  /** Runs a read, and returns empty if the read fails with a retriable error during an outage. */
  public <T> Optional<T> unlessOutage(Supplier<T> read) {
    try {
      return Optional.of(read.get());
    } catch (BrokerException e) {
      boolean fromBucket =
          Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
              .anyMatch(ArchiveException.class::isInstance);
      if (node.isBucketReachable() || !fromBucket) {
        throw e;
      }
      record("unreachable", e.code());
      return Optional.empty();
    }
  }

  /** Cuts the node's power during or after an activity, and tells the model. */
  public void cutPower(int afterWrites, boolean nextIsStored, Runnable activity) {
    if (node().cutPower(afterWrites, nextIsStored, activity)) {
      record("unsynced", "batches were lost");
    }
    model().groups().forEach(GroupModel::onPowerCut);
  }

  void record(String event, Object details) {
    deployment.history().record(event, name() + " " + details);
  }
}
