package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.internal.TopicNames;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.listening.ListenerRecords.Row;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares a listener with the {@link ListenerRecords}, and records it. A group counts as renamed
 * if it is new to a topic on which the same application no longer has an earlier group. Immutable.
 */
final class GroupRenameDetector {

  private static final Logger log = LoggerFactory.getLogger(GroupRenameDetector.class);

  private final Application application;
  private final ListenerConfig config;
  private final Method method;
  private final List<String> replacedGroups;
  private final String applicationHash;
  private final String listenerHash;

  /** The group, or for a generated group a name that is the same at each start. */
  private final String recordedName;

  /**
   * The application of a listener.
   *
   * @param id the producer group
   * @param name the value of {@code spring.application.name}, or empty
   * @param host the value of {@code HOSTNAME}, or empty
   * @param listeners all listeners, also those without an inbox
   */
  record Application(String id, String name, String host, List<ListenerConfig> listeners) {}

  GroupRenameDetector(
      Application application,
      ListenerConfig config,
      List<String> replacedGroups,
      Class<?> beanClass,
      Method method) {
    this.replacedGroups = replacedGroups;
    this.application = application;
    this.config = config;
    this.method = method;
    boolean unnamed = application.id().equals(SharedClient.UNNAMED);
    this.applicationHash =
        ListenerRecords.hash(unnamed ? "/" + beanClass.getPackageName() : application.id());
    String pattern =
        application.name().isEmpty()
            ? config.group()
            : config.group().replace(application.name(), "*");
    String methodName = beanClass.getName() + "#" + method.getName();
    this.listenerHash = ListenerRecords.hash(methodName + " " + pattern);
    this.recordedName =
        config.temporary() ? "%GENERATED%" + ListenerRecords.hash(methodName) : config.group();
  }

  /**
   * Checks and records the listener in one tenant's table.
   *
   * @throws SetupException if the listener would process messages again that another group has
   *     processed, and may not do so
   */
  void check(ListenerRecords records) throws SQLException {
    List<Row> rows = new ArrayList<>();
    for (String topic : config.topics()) {
      rows.addAll(records.onTopic(topic));
    }
    requireFirstNameListed(rows);
    requireLaterNamesUnused(records);
    List<Row> replaced = replacedRows(rows, records);
    List<Row> undeclared =
        replaced.stream().filter(it -> !replacedGroups.contains(it.name())).toList();
    if (!undeclared.isEmpty()) {
      throw undeclaredRename(
          undeclared, rows.stream().anyMatch(it -> it.name().equals(recordedName)));
    }
    if (rows.stream().anyMatch(it -> it.isUnowned() && it.name().equals(config.group()))) {
      log.warn(
          "{} returns to the group {}, which another group had replaced. It also processes the messages that the other group has processed since then",
          method,
          config.group());
    }
    for (Row wanted : wantedRows()) {
      if (rows.stream().noneMatch(wanted::hasSameKey)) {
        records.insert(wanted);
      } else if (!rows.contains(wanted)) {
        rewrite(wanted, records);
      }
    }
    // Otherwise every listener that is later added to the topic would count as a rename.
    for (Row row : replaced) {
      rewrite(Row.unowned(row.topic(), row.name()), records);
    }
  }

  /** An application that never cleans its inbox may lack the permission to delete. */
  private void rewrite(Row row, ListenerRecords records) throws SQLException {
    try {
      records.delete(row);
    } catch (SQLException e) {
      log.info("escrow_inbox keeps an outdated record of {}: {}", row.name(), e.getMessage());
      return;
    }
    records.insert(row);
  }

  private List<Row> wantedRows() {
    if (config.temporary()) {
      return config.topics().stream().map(topic -> Row.unowned(topic, recordedName)).toList();
    }
    String stored = ListenerRecords.hash(config.group());
    return config.topics().stream()
        .flatMap(topic ->
            config.names().stream()
                .distinct()
                .map(name -> new Row(topic, name, applicationHash, listenerHash, stored)))
        .toList();
  }

  private void requireFirstNameListed(List<Row> rows) {
    for (Row alias : rows) {
      if (alias.name().equals(config.group()) && alias.isAlias()) {
        String first =
            rows.stream()
                .map(Row::name)
                .filter(it -> ListenerRecords.hash(it).equals(alias.storedGroup()))
                .findFirst()
                .orElse("FIRST_NAME");
        throw new SetupException(
            "%s would consume as the new group %s, and process all stored messages of %s again: %s is a later name of the group %s"
                .formatted(method, config.group(), alias.topic(), config.group(), first),
            "Keep \"%s\" as the first entry of formerGroups.".formatted(first));
      }
    }
  }

  /** The first group lacks the offsets, dead letters and inbox rows of any other. */
  private void requireLaterNamesUnused(ListenerRecords records) throws SQLException {
    for (String name : config.names()) {
      if (!name.equals(config.group()) && records.hasProcessed(name)) {
        throw new SetupException(
            "%s would continue the group %s, but %s has processed messages as a separate group, which would be processed again"
                .formatted(method, config.group(), name),
            "A listener continues only one group. To continue %s, remove the names before it from formerGroups."
                .formatted(name));
      }
    }
  }

  /** Returns the records of the groups whose place the listener takes on a topic. */
  private List<Row> replacedRows(List<Row> rows, ListenerRecords records) throws SQLException {
    Set<String> knownTopics =
        rows.stream()
            .filter(it -> it.name().equals(recordedName))
            .map(Row::topic)
            .collect(Collectors.toSet());
    if (knownTopics.isEmpty() && records.hasProcessed(config.group())) {
      return List.of(); // the group has run with an earlier library
    }
    List<Row> replaced =
        rows.stream()
            .filter(it -> !knownTopics.contains(it.topic()) && !it.isAlias() && !isDeclared(it))
            .filter(it ->
                it.application().equals(applicationHash) || it.listener().equals(listenerHash))
            .toList();
    if (knownTopics.isEmpty() && replaced.isEmpty() && !config.temporary()) {
      warnOfUnrecordedGroups(records);
    }
    return replaced;
  }

  private boolean isDeclared(Row row) {
    return application.listeners().stream()
        .filter(it -> it.topics().contains(row.topic()))
        .anyMatch(it -> row.name().matches(onAnyHost(it.group())));
  }

  /** Returns a pattern for a group's names on all numbered hosts, such as a StatefulSet's pods. */
  private String onAnyHost(String group) {
    String host = application.host();
    int start = group.lastIndexOf(host);
    if (start < 0) {
      return Pattern.quote(group);
    }
    return Pattern.quote(group.substring(0, start))
        + Stream.of(host.split("\\d+", -1)).map(Pattern::quote).collect(Collectors.joining("\\d+"))
        + Pattern.quote(group.substring(start + host.length()));
  }

  private SetupException undeclaredRename(List<Row> replaced, boolean knownOnAnotherTopic) {
    String former = replaced.get(0).name();
    String problem =
        "%s has the group %s, which is new to the topic %s, and this application no longer reads that topic as %s. A new group processes all stored messages again"
            .formatted(
                method,
                config.group(),
                replaced.get(0).topic(),
                replaced.stream().map(Row::name).distinct().collect(Collectors.joining(" or ")));
    if (config.isRenamed() && !knownOnAnotherTopic) {
      return new SetupException(
          problem, "Make \"%s\" the first entry of formerGroups.".formatted(former));
    }
    return new SetupException(
        problem,
        "If the group was renamed, add formerGroups = \"%1$s\" to @EscrowListener. If the listener is meant to process all messages again, add replacedGroups = \"%1$s\"."
            .formatted(former));
  }

  /** Such a group may as well belong to another service or topic, so it never stops the start. */
  private void warnOfUnrecordedGroups(ListenerRecords records) throws SQLException {
    Set<String> unknown = records.unrecordedGroups();
    application.listeners().forEach(it -> unknown.remove(it.group()));
    unknown.removeIf(it ->
        !TopicNames.hasValidCharacters(it) || it.endsWith(ListenerConfigReader.DEAD_LETTERS_GROUP));
    if (!unknown.isEmpty()) {
      log.warn(
          "{} starts the new group {}, which processes all stored messages. The inbox also has rows of {}, whose listeners are unknown. If the group was renamed from one of these, stop the application and check for repeated effects: a rename needs formerGroups in @EscrowListener",
          method,
          config.group(),
          String.join(", ", unknown));
    }
  }
}
