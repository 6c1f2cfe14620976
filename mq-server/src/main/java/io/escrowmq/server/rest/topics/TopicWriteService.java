package io.escrowmq.server.rest.topics;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.retention.TopicRetentionAdmin;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TopicServices;
import java.util.Optional;

/**
 * Applies an operator's request to the topics of one broker: fills in omitted settings, and
 * requires the confirmation of losses. The broker's {@link TopicChanges} computes the losses. A
 * rejected request changes nothing. Thread-safe.
 */
final class TopicWriteService {

  private final TopicServices topics;
  private final TopicRetentionAdmin retention;
  private final int defaultQueues;

  TopicWriteService(TopicServices topics, TopicRetentionAdmin retention, int defaultQueues) {
    this.topics = topics;
    this.retention = retention;
    this.defaultQueues = defaultQueues;
  }

  /**
   * The result of a change or its preview.
   *
   * @param before the previous configuration; for a new topic, the requested one
   */
  record Update(boolean existed, TopicConfig before, TopicChanges.Effect effect) {}

  /** Creates a topic that must not exist yet. */
  TopicConfig create(TopicChangeRequest request) {
    String name = request.name();
    if (name == null || name.isBlank()) {
      throw ApiException.invalid(
          "'name' is required",
          "Send a JSON object with 'name', for example {\"name\":\"orders\",\"queues\":4}.");
    }
    if (topics.configured(name).isPresent()) {
      throw ApiException.conflict(
          "TOPIC_EXISTS",
          "Topic " + name + " already exists",
          "Change it with PUT /api/v1/topics/" + name + ".");
    }
    TopicConfig created = request.applyTo(TopicConfig.of(name, defaultQueues));
    topics.createOrUpdate(created);
    return created;
  }

  /**
   * Creates or changes a topic, or previews the change. Removed queues stay readable while they
   * have unread messages, unless the request sets {@code readQueues}.
   */
  Update update(String name, TopicChangeRequest request, TopicChangeOptions options) {
    Optional<TopicConfig> before = topics.configured(name);
    TopicConfig requested = request.applyTo(before.orElse(TopicConfig.of(name, defaultQueues)));
    TopicChanges.RemovedQueues removed =
        request.readQueues() == null
            ? TopicChanges.RemovedQueues.DRAIN
            : TopicChanges.RemovedQueues.HIDE;
    TopicChanges.Effect effect;
    if (options.isPreview()) {
      effect = topics.changes().previewUpdate(requested, removed);
    } else {
      if (options.expected() == null && before.isPresent()) {
        requireConfirmation(before.get(), requested, request, options);
      }
      effect = topics.changes().update(requested, removed, options.maxUnread());
      MessageLossGuard.requireUnread(options.expected(), effect.loss().unread());
    }
    return new Update(before.isPresent(), before.orElse(requested), effect);
  }

  /** Deletes a topic, or previews the deletion. */
  TopicChanges.Effect delete(String name, TopicChangeOptions options) {
    if (options.isPreview()) {
      return topics.changes().previewDeletion(name);
    }
    TopicChanges.Effect effect = topics.changes().delete(name, options.maxUnread());
    MessageLossGuard.requireUnread(options.expected(), effect.loss().unread());
    return effect;
  }

  /**
   * Rejects a change of the retention that can delete messages, unless the request has {@code
   * confirm=true}. For compatibility with earlier releases, a retention that is set directly in
   * {@code attributes} needs no confirmation.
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
      topics.changes().previewUpdate(after, TopicChanges.RemovedQueues.DRAIN);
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
