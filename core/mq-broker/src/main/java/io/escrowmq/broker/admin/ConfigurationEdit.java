package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** One part of an operator's change of the configuration. */
public sealed interface ConfigurationEdit {

  CatalogKind<?> kind();

  String name();

  /**
   * Changes each shard's own value of any object but a topic.
   *
   * @param change may run several times, and cancels the whole change by throwing; empty is an
   *     absent object. Only a pause or permissions may become absent
   */
  record Update<V>(CatalogKind<V> kind, String name, UnaryOperator<Optional<V>> change)
      implements ConfigurationEdit {}

  /**
   * Inspects an object without changing it. In the catalog, no other change runs between the
   * inspection and the following edits.
   *
   * @param check may run several times, and cancels the whole change by throwing
   */
  record Precondition<V>(
      CatalogKind<V> kind, String name, Consumer<Optional<CatalogObject<V>>> check)
      implements ConfigurationEdit {}

  /** Gives some shards a group's settings. */
  record GroupOverride(GroupConfig group, Set<Integer> shards) implements ConfigurationEdit {
    @Override
    public CatalogKind<?> kind() {
      return CatalogKind.GROUP;
    }

    @Override
    public String name() {
      return group.name();
    }
  }

  /** Creates or changes a topic; see {@link CatalogDraft#updateTopic}. */
  record TopicUpdate(
      String name,
      Function<Optional<TopicConfig>, TopicConfig> change,
      Optional<Set<Integer>> placement,
      long maxUnread)
      implements ConfigurationEdit {
    @Override
    public CatalogKind<?> kind() {
      return CatalogKind.TOPIC;
    }
  }

  /** Creates a topic on the shards that lack it. Only for a cluster. */
  record TopicExtension(TopicConfig topic) implements ConfigurationEdit {
    @Override
    public CatalogKind<?> kind() {
      return CatalogKind.TOPIC;
    }

    @Override
    public String name() {
      return topic.name();
    }
  }

  /**
   * Deletes an object.
   *
   * @param maxUnread the number of unread messages that a topic may lose
   */
  record Removal(CatalogKind<?> kind, String name, long maxUnread) implements ConfigurationEdit {}

  static <V> ConfigurationEdit put(CatalogKind<V> kind, String name, V value) {
    return new Update<>(kind, name, _ -> Optional.of(value));
  }

  static ConfigurationEdit remove(CatalogKind<?> kind, String name) {
    return new Removal(kind, name, TopicChanges.NO_LIMIT);
  }

  /** Returns a change of a topic without a limit on the lost messages. */
  static ConfigurationEdit updateTopic(
      String name,
      Function<Optional<TopicConfig>, TopicConfig> change,
      Optional<Set<Integer>> placement) {
    return new TopicUpdate(name, change, placement, TopicChanges.NO_LIMIT);
  }

  static ConfigurationEdit createIfAbsent(TopicConfig topic) {
    return updateTopic(topic.name(), it -> it.orElse(topic), Optional.empty());
  }

  static ConfigurationEdit createIfAbsent(GroupConfig group) {
    return new Update<>(CatalogKind.GROUP, group.name(), it -> Optional.of(it.orElse(group)));
  }
}
