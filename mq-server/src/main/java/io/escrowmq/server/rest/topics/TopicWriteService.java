package io.escrowmq.server.rest.topics;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.broker.topics.ReadableQueues;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.rest.NotFoundErrors;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.server.retention.TopicRetentionAdmin;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Applies an operator's request to the topics of its scope: fills in omitted settings, and requires
 * the confirmation of losses. The brokers compute the losses. A rejected request changes nothing.
 * Thread-safe.
 */
final class TopicWriteService {

  private final ConfigurationScope scope;
  private final TopicPreviewer previewer;
  private final TopicRetentionAdmin retention;
  private final int defaultQueues;

  TopicWriteService(ConfigurationScope scope, TopicRetentionAdmin retention, int defaultQueues) {
    this.scope = scope;
    this.previewer = new TopicPreviewer(scope, retention);
    this.retention = retention;
    this.defaultQueues = defaultQueues;
  }

  /** The result of a change. */
  record Update(boolean existed, TopicConfig topic, Optional<String> note) {}

  /** Creates a topic on the brokers that lack it. */
  Update create(TopicChangeRequest request) {
    String name = request.name();
    if (name == null || name.isBlank()) {
      throw ApiException.invalid(
          "'name' is required",
          "Send a JSON object with 'name', for example {\"name\":\"orders\",\"queues\":4}.");
    }
    if (request.brokers() == null && scope.admin().shards().size() > 1) {
      SortedMap<Integer, TopicConfig> stored = scope.byShard(CatalogKind.TOPIC, name);
      List<Integer> lacking =
          scope.admin().shards().stream().filter(it -> !stored.containsKey(it)).toList();
      if (!stored.isEmpty()
          && !lacking.isEmpty()
          && stored.values().stream().noneMatch(TopicAttributes::isCompacted)) {
        return extend(request.applyTo(stored.values().iterator().next()), lacking);
      }
    }
    requireAbsent(scope.broker().topics().configured(name), name);
    TopicConfig created = request.applyTo(TopicConfig.of(name, defaultQueues));
    scope.change(
        ConfigurationEdit.updateTopic(
            name,
            current -> {
              requireAbsent(current, name);
              return created;
            },
            placement(request)));
    TopicConfig topic = ReadableQueues.includingWritable(created);
    return new Update(false, topic, request.withWarning(readQueuesNote(request, topic)));
  }

  private static Optional<String> readQueuesNote(TopicChangeRequest request, TopicConfig result) {
    return Optional.ofNullable(request.readQueues()).flatMap(it -> ReadableQueues.note(it, result));
  }

  private Update extend(TopicConfig topic, List<Integer> shards) {
    scope.change(new ConfigurationEdit.TopicExtension(topic));
    String note =
        "The topic is added to %s, and stays unchanged on the other brokers."
            .formatted(String.join(", ", scope.namesOf(shards)));
    return new Update(
        true,
        ReadableQueues.includingWritable(topic),
        Optional.of(note + TopicPreviewer.ORDER_NOTE));
  }

  private static void requireAbsent(Optional<TopicConfig> topic, String name) {
    if (topic.isPresent()) {
      throw ApiException.conflict(
          "TOPIC_EXISTS",
          "Topic " + name + " already exists",
          "Choose another name, or change the existing topic.");
    }
  }

  private Optional<Set<Integer>> placement(TopicChangeRequest request) {
    Optional<Set<Integer>> shards = Optional.ofNullable(request.brokers()).map(scope::shardsOf);
    if (shards.isPresent()
        && scope.admin().shards().size() == 1
        && scope.brokerNames().size() > 1) {
      throw ApiException.invalid(
          "A request to one broker cannot choose the topic's brokers",
          "Omit ?broker= (command line: --broker).");
    }
    return shards;
  }

  private ConfigurationEdit.TopicUpdate edit(
      String name, TopicChangeRequest request, long maxUnread) {
    return new ConfigurationEdit.TopicUpdate(
        name,
        it -> request.applyTo(it.orElse(TopicConfig.of(name, defaultQueues))),
        placement(request),
        maxUnread);
  }

  TopicController.TopicLoss previewUpdate(String name, TopicChangeRequest request) {
    String version = versionOf(scope.admin().find(CatalogKind.TOPIC, name));
    return previewer
        .update(edit(name, request, TopicChanges.NO_LIMIT))
        .withGroupsAndVersion(ownGroups(name), version);
  }

  TopicController.TopicLoss previewDeletion(String name) {
    String version = versionOf(scope.admin().find(CatalogKind.TOPIC, name));
    return previewer.deletion(name).withGroupsAndVersion(ownGroups(name), version);
  }

  /** A preview reads the version first, so that a change during the preview is a conflict too. */
  private String versionOf(Optional<CatalogObject<TopicConfig>> stored) {
    return stored
        .map(it ->
            ContentVersion.ofParts(
                it.byShard().keySet(),
                it.byShard().values().stream().map(ContentVersion::of).toList(),
                scope.admin().placement(it.name())))
        .orElse(ContentVersion.ABSENT);
  }

  private List<String> ownGroups(String topic) {
    return scope.broker().operations().groups().consuming(topic);
  }

  /** Creates or changes a topic. Each shard keeps the settings that the request omits. */
  Update update(String name, TopicChangeRequest request, TopicChangeOptions options) {
    SortedMap<Integer, TopicConfig> before = scope.byShard(CatalogKind.TOPIC, name);
    // Only a shorter retention loses messages, and counting them needs all of the topic's brokers.
    boolean counts = options.expected() != null || shortens(before.values(), request);
    ConfigurationEdit.TopicUpdate edit =
        edit(name, request, counts ? options.maxUnread() : TopicChanges.NO_LIMIT);
    if (options.expected() == null) {
      before.values().forEach(it -> requireConfirmation(it, request.applyTo(it), request, options));
    }
    if (MessageOrigin.isRetryOrDeadLetter(name)) {
      // The permission depends on the origins of each shard's messages.
      previewer.update(edit);
    }
    Optional<String> placement = previewer.placementNote(edit, before);
    TopicChanges.Effect effect =
        apply(edit, options, it -> counts || !shortens(it.byShard().values(), request));
    Optional<String> note =
        request.withWarning(effect.note().or(() -> readQueuesNote(request, effect.topic())));
    return new Update(
        !before.isEmpty(),
        effect.topic(),
        Stream.concat(placement.stream(), note.stream()).reduce((a, b) -> a + " " + b));
  }

  void delete(String name, TopicChangeOptions options) {
    if (scope.find(CatalogKind.TOPIC, name).isEmpty() || MessageOrigin.isRetryOrDeadLetter(name)) {
      // Rejects an unknown topic, and failed messages whose origin is denied to the caller.
      previewer.deletion(name);
    }
    apply(
        new ConfigurationEdit.Removal(CatalogKind.TOPIC, name, options.maxUnread()),
        options,
        _ -> true);
  }

  private boolean shortens(Collection<TopicConfig> stored, TopicChangeRequest request) {
    return stored.stream().anyMatch(it -> retention.needsConfirmation(it, request.applyTo(it)));
  }

  /**
   * Applies an edit of the topic that has the request's version.
   *
   * @param isAsPlanned whether the edit is still right for the topic as it is at the time of
   *     writing
   */
  private TopicChanges.Effect apply(
      ConfigurationEdit edit,
      TopicChangeOptions options,
      Predicate<CatalogObject<TopicConfig>> isAsPlanned) {
    String subject = "Topic " + edit.name();
    var precondition =
        new ConfigurationEdit.Precondition<>(
            CatalogKind.TOPIC,
            edit.name(),
            stored -> {
              ContentVersion.require(options.version(), versionOf(stored), subject);
              if (stored.filter(isAsPlanned.negate()).isPresent()) {
                throw ContentVersion.conflict(subject);
              }
            });
    TopicChanges.Effect effect =
        scope.change(List.of(precondition, edit)).effects().get(edit.name());
    if (effect == null) {
      throw NotFoundErrors.topic(edit.name());
    }
    if (!effect.applied()) {
      MessageLossGuard.require(
          options.expected(), effect.loss().unread(), "messages that a group has not received yet");
    }
    return effect;
  }

  /**
   * Rejects a change of the retention that can delete messages, unless the request has {@code
   * confirm=true}. A retention that is set directly in {@code attributes} needs only the
   * confirmation of its unread messages.
   */
  private void requireConfirmation(
      TopicConfig before,
      TopicConfig after,
      TopicChangeRequest request,
      TopicChangeOptions options) {
    if (!Boolean.TRUE.equals(options.confirm())
        && retention.needsConfirmation(before, after)
        && (request.retention() != null || retention.dropsLongRetention(before, after))) {
      // A change that the broker would reject is reported as such, not as unconfirmed.
      scope.broker().topics().changes().previewUpdate(after);
      throw unconfirmedRetention(before.name());
    }
  }

  /** Returns the error for a change of a topic's retention that lacks a confirmation. */
  private static ApiException unconfirmedRetention(String topic) {
    return ApiException.conflict(
        "CONFIRMATION_REQUIRED",
        "Nothing was changed: the request shortens the retention of %s or changes its compaction"
            .formatted(topic),
        "See the effect with preview=true, then repeat the request with confirm=true. Note that"
            + " 'attributes' replaces all attributes, including those of the retention.");
  }
}
