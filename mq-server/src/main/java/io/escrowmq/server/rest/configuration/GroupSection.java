package io.escrowmq.server.rest.configuration;

import static io.escrowmq.server.rest.configuration.ConfigurationSection.putUnless;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.broker.topics.GroupStartPosition;
import io.escrowmq.server.files.DurationParser;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.rest.groups.GroupUseGuard;
import io.escrowmq.server.rest.groups.GroupWriteService;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.retention.RetentionView;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The consumer groups, except those of links, stream applications and SQL jobs. */
final class GroupSection implements ConfigurationSection<GroupConfig> {

  private static final String KEEP_UNFINISHED = "keep-unfinished";

  private static final String START_FROM = "start-from";
  private static final List<String> KEYS =
      List.of(
          "max-retries",
          "retry-delays",
          "retry-backoff",
          "retry-queues",
          START_FROM,
          KEEP_UNFINISHED,
          "ordered",
          "consume",
          "broadcast",
          "notify",
          "attributes",
          BROKERS);

  private final ConfigurationScope scope;
  private final Set<String> streamApplications;
  private final int defaultRetries;

  /** The groups to prune whose consumers may still run. */
  private final Set<String> recentlyUsed = new HashSet<>();

  GroupSection(ConfigurationScope scope, int defaultRetries) {
    this.scope = scope;
    this.streamApplications = scope.admin().streamApplications();
    this.defaultRetries = defaultRetries;
  }

  @Override
  public String key() {
    return "groups";
  }

  @Override
  public CatalogKind<GroupConfig> kind() {
    return CatalogKind.GROUP;
  }

  private GroupDirectory groups() {
    return scope.broker().operations().groups();
  }

  @Override
  public Map<String, CatalogObject<GroupConfig>> stored() {
    return scope.admin().list(CatalogKind.GROUP).stream()
        .filter(it -> it.byShard().values().stream().noneMatch(this::isManaged))
        .collect(Collectors.toMap(CatalogObject::name, it -> it));
  }

  @Override
  public Optional<Set<Integer>> brokersOf(CatalogObject<GroupConfig> stored) {
    return Optional.of(stored.byShard().keySet());
  }

  private boolean isManaged(GroupConfig group) {
    return group.name().startsWith(LinkServices.GROUP_PREFIX)
        || group.others().containsKey(StoredJob.GROUP_SETTING)
        || streamApplications.contains(group.name());
  }

  @Override
  public String normalize(String name) {
    return name;
  }

  @Override
  public Object describe(GroupConfig group) {
    Map<String, Object> description = new LinkedHashMap<>();
    description.put("max-retries", group.maxRetries());
    switch (group.retryPolicy()) {
      case RetryPolicy.Levels _ -> {}
      case RetryPolicy.Customized it ->
          description.put(
              "retry-delays", it.effectiveDelaysMs().stream().map(GroupSection::duration).toList());
      case RetryPolicy.Exponential it ->
          description.put(
              "retry-backoff",
              new TreeMap<>(
                  Map.of(
                      "initial",
                      duration(it.initialMs()),
                      "max",
                      duration(it.maxMs()),
                      "multiplier",
                      it.multiplier())));
    }
    putUnless(description, "retry-queues", group.retryQueues(), 1);
    putUnless(description, "ordered", group.ordered(), false);
    putUnless(description, "consume", group.consumes(), true);
    putUnless(description, "broadcast", group.broadcasts(), true);
    putUnless(description, "notify", group.notifies(), true);
    if (group.attributes().containsKey(GroupRetentionPolicy.KEEP_UNFINISHED)) {
      description.put(KEEP_UNFINISHED, GroupRetentionPolicy.keeps(group));
    }
    Map<String, String> attributes = new TreeMap<>(group.attributes());
    attributes.remove(GroupRetentionPolicy.KEEP_UNFINISHED);
    Optional.ofNullable(attributes.remove(GroupStartPosition.ATTRIBUTE))
        .ifPresent(it -> description.put(START_FROM, it));
    putUnless(description, "attributes", attributes, Map.of());
    return description;
  }

  private static String duration(long ms) {
    return RetentionView.format(Duration.ofMillis(ms));
  }

  private static long millis(YamlValue value) {
    return value.as(DurationParser::parse).toMillis();
  }

  @Override
  public GroupConfig parse(String name, YamlValue value, Optional<GroupConfig> stored) {
    value.allowOnly(KEYS);
    GroupConfig listed =
        new GroupConfig(
            name,
            value.flagOr("consume", true),
            value.flagOr("broadcast", true),
            value.flagOr("ordered", false),
            value.flagOr("notify", true),
            value.intOr("retry-queues", 1),
            value.intOr("max-retries", defaultRetries),
            value.textsByName("attributes"),
            stored.map(GroupConfig::others).orElse(Map.of()),
            retryPolicy(value));
    GroupConfig group =
        GroupRetentionPolicy.withKeeping(
            listed,
            value.find(KEEP_UNFINISHED).map(_ -> value.flagOr(KEEP_UNFINISHED, true)).orElse(null));
    group =
        group.withAttributes(
            value
                .find(START_FROM)
                .map(it -> Map.of(GroupStartPosition.ATTRIBUTE, startOf(it)))
                .orElse(Map.of()));
    if (!group.attributes().entrySet().containsAll(listed.attributes().entrySet())) {
      throw value
          .get("attributes")
          .invalid("another key of the group contradicts an attribute", "Remove the attribute.");
    }
    return group;
  }

  private static RetryPolicy retryPolicy(YamlValue group) {
    Optional<RetryPolicy> delays = group.find("retry-delays").map(GroupSection::delays);
    YamlValue backoff = group.find("retry-backoff").orElse(null);
    if (backoff == null) {
      return delays.orElse(RetryPolicy.LEVELS);
    }
    if (delays.isPresent()) {
      throw backoff.invalid(
          "a group cannot have both 'retry-backoff' and 'retry-delays'", "Remove one of the two.");
    }
    backoff.allowOnly(List.of("initial", "max", "multiplier"));
    return new RetryPolicy.Exponential(
        millis(backoff.get("initial")), millis(backoff.get("max")), backoff.intOr("multiplier", 2));
  }

  private static RetryPolicy delays(YamlValue list) {
    List<Long> delaysMs = list.items().stream().map(GroupSection::millis).toList();
    if (delaysMs.isEmpty()) {
      throw list.invalid(
          "'retry-delays' is empty", "Write, for example, [10s, 1m], or remove the key.");
    }
    return RetryPolicy.Customized.startingWith(delaysMs);
  }

  @Override
  public Operation<GroupConfig> planUpdate(
      ListedObject<GroupConfig> object, Map<Integer, GroupConfig> wanted) {
    String name = object.name();
    GroupConfig group = object.wanted().apply(object.stored().values().stream().findFirst());
    groups().validate(group);
    if (isManaged(groups().find(name).orElse(group))) {
      throw ApiException.invalid(
          "group " + name + " belongs to a link, a stream application or an SQL job",
          "Remove the group from the file.");
    }
    boolean keepsLess =
        object.stored().entrySet().stream()
            .anyMatch(it ->
                wanted.containsKey(it.getKey())
                    && GroupRetentionPolicy.shortens(it.getValue(), group));
    ConfigurationEdit edit =
        object.brokers().isPresent()
            ? new ConfigurationEdit.GroupOverride(group, wanted.keySet())
            : ConfigurationEdit.put(CatalogKind.GROUP, name, group);
    if (!keepsLess) {
      return Operation.update(wanted, false, edit);
    }
    GroupWriteService groups = new GroupWriteService(scope);
    long kept = groups.previewDeletion(name).unfinished();
    return new Operation<>(
        wanted,
        true,
        TopicChanges.Loss.NONE.plus(kept, kept),
        Optional.of("The retention deletes the group's unfinished messages once they expire."),
        maxUnread -> {
          groups.requireAcceptedLoss(name, maxUnread);
          return edit;
        });
  }

  @Override
  public Operation<GroupConfig> planDeletion(CatalogObject<GroupConfig> stored) {
    String name = stored.name();
    GroupWriteService groups = new GroupWriteService(scope);
    GroupAdmin.DeletionEffect effect = groups.previewDeletion(name);
    GroupUseGuard.requireIdle(effect.use());
    long lost = effect.unfinished();
    List<String> notes = new ArrayList<>();
    if (effect.unread() > 0) {
      notes.add(
          "The group has not consumed %s messages, which stay only for their topics' retention."
              .formatted(effect.unread()));
    }
    if (effect.use().remainingMs() > 0) {
      recentlyUsed.add(name);
      notes.add("A consumer has just asked for messages. A further request prevents the deletion.");
    }
    return new Operation<>(
        Map.of(),
        true,
        TopicChanges.Loss.NONE.plus(lost, lost),
        notes.stream().reduce((a, b) -> a + " " + b),
        maxUnread -> {
          GroupAdmin.DeletionEffect current = groups.previewDeletion(name);
          GroupUseGuard.requireSilent(name, current.use(), 0);
          MessageLossGuard.require(
              maxUnread, current.unfinished(), "unfinished messages of group " + name);
          return ConfigurationEdit.remove(CatalogKind.GROUP, name);
        });
  }

  @Override
  public boolean awaitDeletable(TimeSource time) {
    return GroupUseGuard.awaitStopped(
        recentlyUsed, it -> new GroupWriteService(scope).previewDeletion(it).use(), time);
  }

  private static String startOf(YamlValue value) {
    try {
      return GroupStartPosition.attributeOf(value.text());
    } catch (BrokerException e) {
      throw value.invalid(String.valueOf(e.getMessage()), e.remedy());
    }
  }
}
