package io.escrowmq.migration;

import io.escrowmq.migration.placement.TopicPlacement;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** The decisions of a migration, which the target's first broker keeps for later runs. */
record MigrationLedger(TargetCluster target) {

  private static final String HANDOVER = "handover";
  private static final String OPENED = "opened";
  private static final String CREATED = "created";
  private static final String RELEASED = "released";

  /**
   * The groups and users that runs have created, and that later runs may therefore overwrite.
   * Recorded before the creation.
   */
  record Created(SortedSet<String> groups, SortedSet<String> users) {}

  record Released(SortedSet<String> topics) {}

  Optional<TopicPlacement> placement(String topic) {
    return read("topic/" + topic, TopicPlacement.class);
  }

  void setPlacement(String topic, TopicPlacement placement) {
    write("topic/" + topic, placement);
  }

  Created created() {
    return read(CREATED, Created.class).orElse(new Created(new TreeSet<>(), new TreeSet<>()));
  }

  void addCreated(Collection<String> groups, Collection<String> users) {
    Created all = created();
    all.groups().addAll(groups);
    all.users().addAll(users);
    write(CREATED, all);
  }

  /** Returns the topics that later runs leave as they are. */
  Set<String> releasedTopics() {
    return read(RELEASED, Released.class).map(Released::topics).orElseGet(TreeSet::new);
  }

  /**
   * Leaves these topics, and all created groups and users, to the target's operators. A later run
   * would otherwise undo their changes, such as a revoked permission.
   */
  void release(Collection<String> topics) {
    SortedSet<String> all = new TreeSet<>(releasedTopics());
    all.addAll(topics);
    write(RELEASED, new Released(all));
    write(CREATED, new Created(new TreeSet<>(), new TreeSet<>()));
  }

  Optional<HandoverPlan> handover() {
    return read(HANDOVER, HandoverPlan.class);
  }

  void setHandover(HandoverPlan handover) {
    write(HANDOVER, handover);
  }

  /** Whether the recount has passed, and the topics were opened to clients. */
  boolean isOpened() {
    return read(OPENED, Boolean.class).orElse(false);
  }

  void setOpened() {
    write(OPENED, true);
  }

  private <T> Optional<T> read(String key, Class<T> type) {
    return target.progress(target.brokers().getFirst(), key, type);
  }

  private void write(String key, Object value) {
    target.write(target.brokers().getFirst(), key, value, Map.of());
  }
}
