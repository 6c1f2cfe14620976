package io.escrowmq.server.rest.configuration;

import static io.escrowmq.server.rest.configuration.ConfigurationSection.putUnless;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.ReadableQueues;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicChangeService;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.rest.topics.TopicPreviewer;
import io.escrowmq.server.retention.RetentionChange;
import io.escrowmq.server.retention.RetentionView;
import io.escrowmq.server.retention.TopicRetentionAdmin;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.tx.audit.AuditTrail;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The topics of applications. */
final class TopicSection implements ConfigurationSection<TopicConfig> {

  /** A readable form of a topic attribute, with the name of its option in {@code ./mq topic}. */
  private record RetentionKey(
      String name,
      Function<RetentionView, @Nullable String> format,
      Function<String, RetentionChange> change) {
    Map<String, String> attributes(String text) {
      return change.apply(text).applyTo(Map.of());
    }
  }

  private static final List<RetentionKey> RETENTION_KEYS =
      List.of(
          new RetentionKey(
              "retention",
              it -> it.defaultAge() ? null : it.maxAge(),
              it -> new RetentionChange(it, null, null, null, null, null, null)),
          new RetentionKey(
              "retention-size",
              RetentionView::maxSize,
              it -> new RetentionChange(null, it, null, null, null, null, null)),
          new RetentionKey(
              "backlog-quota",
              RetentionView::backlogQuota,
              it -> new RetentionChange(null, null, it, null, null, null, null)),
          new RetentionKey(
              "compaction-key",
              RetentionView::compactionKey,
              it -> new RetentionChange(null, null, null, null, it, null, null)),
          new RetentionKey(
              "compaction-lag",
              RetentionView::compactionLag,
              it -> new RetentionChange(null, null, null, null, null, it, null)),
          new RetentionKey(
              "tombstone-retention",
              RetentionView::tombstoneRetention,
              it -> new RetentionChange(null, null, null, null, null, null, it)));

  private static final List<String> KEYS =
      Stream.concat(
              Stream.of(
                  "queues",
                  "read-queues",
                  "type",
                  "readable",
                  "writable",
                  "ordered",
                  "template",
                  "compact",
                  "attributes",
                  BROKERS),
              RETENTION_KEYS.stream().map(RetentionKey::name))
          .toList();

  private static final Set<String> SYSTEM_TOPICS =
      Set.of(AuditTrail.QUEUE.topic(), JointServices.TOPIC, SagaDesk.TOPIC, TopicNames.TRACE);

  private final ConfigurationScope scope;
  private final TopicRetentionAdmin retention;
  private final int defaultQueues;

  TopicSection(ConfigurationScope scope, TopicRetentionAdmin retention, int defaultQueues) {
    this.scope = scope;
    this.retention = retention;
    this.defaultQueues = defaultQueues;
  }

  @Override
  public String key() {
    return "topics";
  }

  @Override
  public CatalogKind<TopicConfig> kind() {
    return CatalogKind.TOPIC;
  }

  @Override
  public Map<String, CatalogObject<TopicConfig>> stored() {
    return scope.admin().list(CatalogKind.TOPIC).stream()
        .filter(it -> !isManaged(it.name()))
        .collect(Collectors.toMap(CatalogObject::name, it -> it));
  }

  @Override
  public Optional<Set<Integer>> brokersOf(CatalogObject<TopicConfig> stored) {
    return Optional.of(scope.admin().placement(stored.name()));
  }

  /** An existing topic gains no shard unless the file names that shard. */
  @Override
  public Map<Integer, TopicConfig> wantedByShard(
      ListedObject<TopicConfig> object, List<Integer> shards) {
    Set<Integer> concerned = new HashSet<>(object.stored().keySet());
    concerned.addAll(object.brokers().orElse(concerned.isEmpty() ? Set.copyOf(shards) : Set.of()));
    Map<Integer, TopicConfig> wanted = new TreeMap<>();
    concerned.forEach(
        it -> wanted.put(it, object.wanted().apply(TopicPreviewer.baseOn(it, object.stored()))));
    return wanted;
  }

  @Override
  public boolean moves(ListedObject<TopicConfig> object) {
    return !object.stored().isEmpty()
        && object
            .brokers()
            .filter(it -> !it.equals(scope.admin().placement(object.name())))
            .isPresent();
  }

  private boolean isManaged(String topic) {
    return SYSTEM_TOPICS.contains(topic)
        || TopicNames.isReserved(topic)
        || TopicNames.isRetry(topic)
        || TopicNames.isDeadLetter(topic)
        || topic.equals(TopicNames.replyOf(scope.broker().identity().cluster()))
        || scope.brokerNames().contains(topic);
  }

  @Override
  public String normalize(String name) {
    if (isManaged(name)) {
      throw ApiException.invalid(
          "topic " + name + " belongs to the system or to a consumer group",
          "Remove the topic from the file.");
    }
    return name;
  }

  @Override
  public Object describe(TopicConfig topic) {
    Map<String, Object> description = new LinkedHashMap<>();
    Map<String, String> attributes = new TreeMap<>(topic.attributes());
    description.put("queues", topic.writeQueues());
    putUnless(description, "read-queues", topic.readQueues(), topic.writeQueues());
    description.compute("type", (_, _) -> attributes.remove(TopicAttributes.MESSAGE_TYPE));
    putUnless(description, "readable", topic.readable(), true);
    putUnless(description, "writable", topic.writable(), true);
    putUnless(description, "ordered", topic.ordered(), false);
    putUnless(description, "template", (topic.permission() & TopicConfig.INHERIT) != 0, false);
    putUnless(
        description,
        "compact",
        attributes.remove(TopicAttributes.CLEANUP_POLICY, TopicAttributes.COMPACTION),
        false);
    RetentionView view = retention.view(topic);
    for (RetentionKey key : RETENTION_KEYS) {
      // An attribute stays as it is stored unless the readable form reproduces it exactly.
      String text = key.format().apply(view);
      if (text != null && attributes.entrySet().removeAll(key.attributes(text).entrySet())) {
        description.put(key.name(), text);
      }
    }
    putUnless(description, "attributes", attributes, Map.of());
    return description;
  }

  @Override
  public TopicConfig parse(String name, YamlValue value, Optional<TopicConfig> stored) {
    value.allowOnly(KEYS);
    TopicConfig before = stored.orElse(TopicConfig.of(name, defaultQueues));
    int queues = value.intOr("queues", before.writeQueues());
    int permission =
        (value.flagOr("readable", true) ? TopicConfig.READ : 0)
            | (value.flagOr("writable", true) ? TopicConfig.WRITE : 0)
            | (value.flagOr("template", false) ? TopicConfig.INHERIT : 0);
    return new TopicConfig(
        name,
        value.intOr("read-queues", value.intOr("queues", before.readQueues())),
        queues,
        permission,
        before.systemFlag(),
        value.flagOr("ordered", false),
        attributes(value));
  }

  @Override
  public Optional<String> warning(YamlValue value) {
    return value.find("retention").flatMap(it -> RetentionChange.noteOnAge(it.text()));
  }

  /** Assumes that the present read queues have messages. */
  @Override
  public TopicConfig estimateResult(TopicConfig wanted, Optional<TopicConfig> stored) {
    return ReadableQueues.atLeast(
        ReadableQueues.includingWritable(wanted), stored.map(TopicConfig::readQueues).orElse(0));
  }

  private static Map<String, String> attributes(YamlValue topic) {
    Map<String, String> raw = topic.textsByName("attributes");
    Map<String, String> attributes = new HashMap<>(raw);
    topic
        .find("type")
        .ifPresent(
            it -> attributes.put(TopicAttributes.MESSAGE_TYPE, it.text().toUpperCase(Locale.ROOT)));
    if (topic.flagOr("compact", false)) {
      attributes.put(TopicAttributes.CLEANUP_POLICY, TopicAttributes.COMPACTION);
    } else if (topic.find("compact").isPresent()) {
      attributes.remove(TopicAttributes.CLEANUP_POLICY, TopicAttributes.COMPACTION);
    }
    Map<String, String> all = attributes;
    for (RetentionKey key : RETENTION_KEYS) {
      Map<String, String> before = all;
      all =
          topic
              .find(key.name())
              .map(it -> it.as(text -> key.change().apply(text).applyTo(before)))
              .orElse(before);
    }
    raw.entrySet().removeAll(all.entrySet());
    if (!raw.isEmpty()) {
      throw topic
          .get("attributes")
          .invalid("another key of the topic contradicts " + raw, "Remove one of the two.");
    }
    return all;
  }

  @Override
  public Operation<TopicConfig> planUpdate(
      ListedObject<TopicConfig> object, Map<Integer, TopicConfig> wanted) {
    var edit =
        new ConfigurationEdit.TopicUpdate(
            object.name(), object.wanted(), object.brokers(), TopicChanges.NO_LIMIT);
    TopicPreviewer.ClusterEffect effect =
        new TopicPreviewer(scope, retention).effectOf(edit, object.stored());
    boolean destructive =
        effect.loss().messages() > 0
            || object.stored().values().stream()
                .anyMatch(
                    it -> retention.needsConfirmation(it, object.wanted().apply(Optional.of(it))));
    Map<Integer, TopicConfig> result = new TreeMap<>(wanted);
    result.replaceAll((shard, it) ->
        new TopicConfig(
            it.name(),
            effect.readQueues().getOrDefault(shard, it.readQueues()),
            it.writeQueues(),
            it.permission(),
            it.systemFlag(),
            it.ordered(),
            it.attributes()));
    return new Operation<>(
        result,
        destructive,
        effect.loss(),
        effect.note(),
        maxUnread ->
            destructive
                ? new ConfigurationEdit.TopicUpdate(
                    edit.name(), edit.change(), edit.placement(), maxUnread)
                : edit);
  }

  @Override
  public Operation<TopicConfig> planDeletion(CatalogObject<TopicConfig> stored) {
    String name = stored.name();
    TopicChanges.Loss loss = new TopicPreviewer(scope, retention).lossOfDeletion(name);
    TopicChangeService.requireNoTransactions(loss.inTransactions());
    return Operation.deletion(
        loss, maxUnread -> new ConfigurationEdit.Removal(CatalogKind.TOPIC, name, maxUnread));
  }
}
