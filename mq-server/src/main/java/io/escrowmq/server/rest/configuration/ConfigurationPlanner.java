package io.escrowmq.server.rest.configuration;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.configuration.ConfigurationSection.ListedObject;
import io.escrowmq.server.rest.configuration.ConfigurationSection.Operation;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.spi.protocol.TopicChanges;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Compares a file with the stored configuration, and validates every resulting change. Changes
 * nothing. Single-use; blocks.
 */
final class ConfigurationPlanner {

  private static final int MAX_REPORTED_PROBLEMS = 5;

  private final ConfigurationScope scope;
  private final List<Integer> shards;
  private final boolean prune;
  private final boolean validates;
  private final List<ConfigurationPlan.Step> steps = new ArrayList<>();
  private final List<String> unlisted = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private final List<ApiException> problems = new ArrayList<>();
  private Predicate<String> prunable = _ -> true;

  ConfigurationPlanner(ConfigurationScope scope, boolean prune) {
    this(scope, prune, true);
  }

  /** Returns a planner that needs no permission for changes, and whose plan cannot be applied. */
  static ConfigurationPlanner readOnly(ConfigurationScope scope, boolean prune) {
    ConfigurationPlanner planner = new ConfigurationPlanner(scope, prune, false);
    planner.notes.add(
        "without the role OPERATE, the changes are not validated, and the messages that they delete are not counted");
    return planner;
  }

  private ConfigurationPlanner(ConfigurationScope scope, boolean prune, boolean validates) {
    this.validates = validates;
    this.scope = scope;
    this.shards = scope.admin().shards();
    this.prune = prune;
  }

  /**
   * Makes pruning keep other objects, such as a group that a consumer created after the preview.
   */
  ConfigurationPlanner pruningOnly(Predicate<String> objects) {
    prunable = objects;
    return this;
  }

  /** Returns the plan, or throws one exception with the problems of all objects. */
  ConfigurationPlan plan(String yaml, List<ConfigurationSection<?>> sections) {
    YamlValue file = YamlValue.parse(yaml);
    file.allowOnly(sections.stream().map(ConfigurationSection::key).toList());
    for (ConfigurationSection<?> section : sections) {
      file.find(section.key())
          .ifPresent(value -> collecting(section.key(), () -> planSection(section, value)));
    }
    if (!problems.isEmpty()) {
      throw rejection();
    }
    return new ConfigurationPlan(scope, sections, steps, unlisted, notes);
  }

  private <T> void planSection(ConfigurationSection<T> section, YamlValue objects) {
    if (objects.isNull()) {
      throw objects.invalid(
          "'" + section.key() + "' is empty", "Write {} for no objects, or remove the key.");
    }
    Map<String, CatalogObject<T>> remaining = new TreeMap<>(section.stored());
    Map<String, YamlValue> seen = new HashMap<>();
    objects
        .members()
        .forEach((written, value) ->
            collecting(
                "line " + value.line(),
                () -> {
                  String name = section.normalize(written);
                  value.requireFirst(seen.put(name, value));
                  Optional<CatalogObject<T>> stored = Optional.ofNullable(remaining.remove(name));
                  T _ = section.parse(name, value, stored.map(CatalogObject::value));
                  section
                      .warning(value)
                      .ifPresent(it -> notes.add(section.key() + "/" + name + ": " + it));
                  Optional<Set<Integer>> brokers = brokersOf(value);
                  if (brokers.isEmpty() || !Collections.disjoint(brokers.get(), shards)) {
                    planUpdate(
                        section,
                        new ListedObject<>(
                            name,
                            stored.map(CatalogObject::byShard).orElseGet(TreeMap::new),
                            it -> section.parse(name, value, it),
                            brokers.filter(_ -> shards.size() > 1)),
                        stored);
                  } else {
                    stored.ifPresent(it -> remaining.put(name, it));
                  }
                }));
    remaining.forEach((name, stored) -> {
      String object = section.key() + "/" + name;
      if (prune && prunable.test(object)) {
        collecting(
            "delete " + object,
            () ->
                add(
                    section,
                    name,
                    Optional.of(stored),
                    validates ? section.planDeletion(stored) : unvalidated(Map.of()),
                    Optional.empty()));
      } else {
        unlisted.add(object);
      }
    });
  }

  private Optional<Set<Integer>> brokersOf(YamlValue object) {
    return Optional.of(object)
        .filter(YamlValue::isMapping)
        .flatMap(it -> it.find(ConfigurationSection.BROKERS))
        .map(list -> {
          List<String> names = list.texts();
          try {
            return scope.shardsOf(names);
          } catch (ApiException e) {
            throw list.invalid(e.detail(), e.hint());
          }
        });
  }

  private <T> void planUpdate(
      ConfigurationSection<T> section, ListedObject<T> listed, Optional<CatalogObject<T>> stored) {
    String title = section.key() + "/" + listed.name();
    ListedObject<T> object = prune ? listed : withUnlisted(section, listed);
    Map<Integer, T> wanted = section.wantedByShard(object, shards);
    if (!wanted.equals(section.wantedByShard(listed, shards))) {
      notes.add(title + ": the entries that the file omits stay in force; pruning deletes them");
    }
    List<Integer> others =
        object.stored().keySet().stream().filter(it -> !wanted.containsKey(it)).toList();
    if (!others.isEmpty()) {
      notes.add(
          title
              + ": stays unchanged on "
              + scope.namesOf(others)
              + "; remove 'brokers' to cover all brokers, or prune there with --broker");
    }
    Optional<Set<Integer>> placement = object.brokers().filter(_ -> section.moves(object));
    if (placement.isPresent()
        || wanted.keySet().stream()
            .anyMatch(it ->
                object.storedOn(it).isEmpty()
                    || !lines(section, object.stored(), it).equals(lines(section, wanted, it)))) {
      add(
          section,
          object.name(),
          stored,
          validates ? section.planUpdate(object, wanted) : estimated(section, object, wanted),
          placement);
    }
  }

  private static <T> Operation<T> estimated(
      ConfigurationSection<T> section, ListedObject<T> object, Map<Integer, T> wanted) {
    Map<Integer, T> result = new TreeMap<>(wanted);
    result.replaceAll((shard, it) -> section.estimateResult(it, object.storedOn(shard)));
    return unvalidated(result);
  }

  private static <T> Operation<T> unvalidated(Map<Integer, T> result) {
    return new Operation<>(
        result,
        result.isEmpty(),
        TopicChanges.Loss.NONE,
        Optional.empty(),
        _ -> {
          throw new IllegalStateException("a read-only plan cannot be applied");
        });
  }

  private static <T> ListedObject<T> withUnlisted(
      ConfigurationSection<T> section, ListedObject<T> object) {
    return new ListedObject<>(
        object.name(),
        object.stored(),
        stored -> {
          T listed = object.wanted().apply(stored);
          return stored.map(it -> section.withUnlisted(it, listed)).orElse(listed);
        },
        object.brokers());
  }

  private <T> void add(
      ConfigurationSection<T> section,
      String name,
      Optional<CatalogObject<T>> found,
      Operation<T> operation,
      Optional<Set<Integer>> newPlacement) {
    Map<Integer, T> stored = found.map(CatalogObject::byShard).orElseGet(TreeMap::new);
    String version = versionOf(section, found);
    String object = section.key() + "/" + name;
    boolean deletion = operation.result().isEmpty();
    Set<String> removed = new LinkedHashSet<>();
    Set<String> added = new LinkedHashSet<>();
    Set<Integer> affected = new HashSet<>();
    for (int shard : (deletion ? stored : operation.result()).keySet()) {
      Set<String> before = lines(section, stored, shard);
      Set<String> after = lines(section, operation.result(), shard);
      before.stream().filter(it -> !after.contains(it)).forEach(removed::add);
      after.stream().filter(it -> !before.contains(it)).forEach(added::add);
      if (!before.equals(after)) {
        affected.add(shard);
      }
    }
    newPlacement.ifPresent(it -> {
      removed.add(
          ConfigurationSection.BROKERS + ": " + scope.namesOf(scope.admin().placement(name)));
      added.add(ConfigurationSection.BROKERS + ": " + scope.namesOf(it));
      affected.addAll(operation.result().keySet());
    });
    operation.note().ifPresent(note -> notes.add(object + ": " + note));
    if (!affected.isEmpty()) {
      String action = stored.isEmpty() ? "create" : "update";
      ConfigurationChange change =
          new ConfigurationChange(
              deletion ? ConfigurationChange.DELETE : action,
              object,
              List.copyOf(removed),
              List.copyOf(added),
              operation.destructive(),
              operation.loss().messages(),
              operation.loss().unread(),
              affected.containsAll(shards) ? null : scope.namesOf(affected),
              ContentVersion.ofParts(version, removed, added));
      Consumer<Optional<CatalogObject<T>>> check =
          current -> {
            // Another run of the same file may have made the change.
            if (newPlacement.isPresent()
                || !settingsOf(section, current).equals(settingsOf(section, operation.result()))) {
              ContentVersion.require(version, versionOf(section, current), object);
            }
          };
      steps.add(
          new ConfigurationPlan.Step(
              change,
              operation.edit(),
              it -> new ConfigurationEdit.Precondition<>(section.kind(), it, check)));
    }
  }

  private static <T> String versionOf(
      ConfigurationSection<T> section, Optional<CatalogObject<T>> stored) {
    return ContentVersion.ofParts(
        settingsOf(section, stored), stored.flatMap(section::brokersOf).map(TreeSet::new));
  }

  private static <T> Map<Integer, Set<String>> settingsOf(
      ConfigurationSection<T> section, Optional<CatalogObject<T>> stored) {
    return settingsOf(section, stored.map(CatalogObject::byShard).orElseGet(TreeMap::new));
  }

  /** A user without roles counts as absent, as in the file. */
  private static <T> Map<Integer, Set<String>> settingsOf(
      ConfigurationSection<T> section, Map<Integer, T> byShard) {
    Map<Integer, Set<String>> settings = new TreeMap<>();
    byShard.keySet().forEach(it -> settings.put(it, new TreeSet<>(lines(section, byShard, it))));
    settings.values().removeIf(Set::isEmpty);
    return settings;
  }

  private static <T> Set<String> lines(
      ConfigurationSection<T> section, Map<Integer, T> byShard, int shard) {
    return Optional.ofNullable(byShard.get(shard))
        .map(section::describe)
        .map(ConfigurationFile::lines)
        .orElse(Set.of());
  }

  /**
   * Runs a part of the planning, and records its problem with the place, unless the problem has a
   * line already.
   */
  private void collecting(String place, Runnable part) {
    ConfigurationPlan.failureOf(part)
        .ifPresent(e ->
            problems.add(
                e.detail().startsWith("line ")
                    ? e
                    : e.reworded(place + ": " + e.detail(), e.hint())));
  }

  private ApiException rejection() {
    ApiException first = problems.getFirst();
    if (problems.size() == 1) {
      return first.reworded(first.detail(), first.hint() + " Nothing was changed.");
    }
    return first.reworded(
        problems.stream()
            .limit(MAX_REPORTED_PROBLEMS)
            .map(it -> it.detail() + ". " + it.hint())
            .collect(
                Collectors.joining(" | ", "The file has " + problems.size() + " problems: ", "")),
        "Nothing was changed.");
  }
}
