package io.escrowmq.server.rest.configuration;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongFunction;

/**
 * One top-level key of the file, and the objects that the key describes. All calls use the caller's
 * permissions.
 *
 * @param <T> the settings of one object
 */
interface ConfigurationSection<T> {

  /** The key that limits a topic or group to some brokers. */
  String BROKERS = "brokers";

  String key();

  CatalogKind<T> kind();

  default boolean isExportedWhenEmpty() {
    return true;
  }

  /** Returns the stored objects by name, without those that the server manages. */
  Map<String, CatalogObject<T>> stored();

  /**
   * Returns the shards that the key {@code brokers} lists; empty for a section without that key.
   */
  default Optional<Set<Integer>> brokersOf(CatalogObject<T> stored) {
    return Optional.empty();
  }

  /**
   * Returns the settings that the file asks for, on each shard that the object's entry concerns.
   */
  default Map<Integer, T> wantedByShard(ListedObject<T> object, List<Integer> shards) {
    Map<Integer, T> wanted = new TreeMap<>();
    object
        .brokers()
        .orElse(Set.copyOf(shards))
        .forEach(it -> wanted.put(it, object.wanted().apply(object.storedOn(it))));
    return wanted;
  }

  /** Whether the key {@code brokers} changes an existing object's placement. */
  default boolean moves(ListedObject<T> object) {
    return false;
  }

  /** Returns the name under which {@link #stored} lists an object, or rejects the name. */
  String normalize(String name);

  /** Returns the object as the file has it: a map or a list, without default values. */
  Object describe(T settings);

  T parse(String name, YamlValue value, Optional<T> stored);

  /** Warns about a valid entry that may not mean what its author expects. */
  default Optional<String> warning(YamlValue value) {
    return Optional.empty();
  }

  /** Returns the settings that a change results in, as far as they are known without a preview. */
  default T estimateResult(T wanted, Optional<T> stored) {
    return wanted;
  }

  /** Adds the parts of a stored object that the file omits, and that only pruning may delete. */
  default T withUnlisted(T stored, T listed) {
    return listed;
  }

  /** Validates a creation or change, including the caller's permission. Changes nothing. */
  Operation<T> planUpdate(ListedObject<T> object, Map<Integer, T> wanted);

  /** Validates a deletion, including the caller's permission. Changes nothing. */
  Operation<T> planDeletion(CatalogObject<T> stored);

  /** Waits until the planned deletions are safe. Returns false if that needs a further request. */
  default boolean awaitDeletable(TimeSource time) {
    return true;
  }

  /**
   * An object that the file lists.
   *
   * @param stored the present settings, by shard
   * @param wanted returns the file's settings for a shard with the given ones
   * @param brokers the shards that the key {@code brokers} names
   */
  record ListedObject<T>(
      String name,
      SortedMap<Integer, T> stored,
      Function<Optional<T>, T> wanted,
      Optional<Set<Integer>> brokers) {
    Optional<T> storedOn(int shard) {
      return Optional.ofNullable(stored.get(shard));
    }
  }

  /**
   * A validated operation.
   *
   * @param result the settings afterwards, by shard; empty for a deletion
   * @param destructive whether the operation can delete messages, objects or permissions
   * @param edit returns the edit, given the number of unread messages that the operation may lose
   */
  record Operation<T>(
      Map<Integer, T> result,
      boolean destructive,
      TopicChanges.Loss loss,
      Optional<String> note,
      LongFunction<ConfigurationEdit> edit) {

    static <T> Operation<T> update(
        Map<Integer, T> result, boolean destructive, ConfigurationEdit edit) {
      return new Operation<>(
          result, destructive, TopicChanges.Loss.NONE, Optional.empty(), _ -> edit);
    }

    static <T> Operation<T> deletion(TopicChanges.Loss loss, LongFunction<ConfigurationEdit> edit) {
      return new Operation<>(Map.of(), true, loss, Optional.empty(), edit);
    }
  }

  /** Adds a setting to a description, unless the setting has its default value. */
  static void putUnless(
      Map<String, Object> description, String key, Object value, Object defaultValue) {
    if (!value.equals(defaultValue)) {
      description.put(key, value);
    }
  }
}
