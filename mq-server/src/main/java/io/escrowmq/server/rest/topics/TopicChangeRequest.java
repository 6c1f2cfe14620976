package io.escrowmq.server.rest.topics;

import static java.util.Objects.requireNonNullElse;

import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.server.retention.RetentionChange;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The requested settings of a topic. An absent setting keeps its value or gets the default.
 *
 * @param queues the number of queues on each of the topic's brokers
 * @param readQueues a minimum: a queue is readable while it is writable or has messages
 * @param brokers the brokers that take the topic's messages, or {@code ["all"]}. If absent, a new
 *     topic gets all brokers, and an existing topic keeps its brokers
 * @param type the attribute {@code message.type}, such as PRIORITY or FIFO
 */
record TopicChangeRequest(
    @Nullable String name,
    @Nullable Integer queues,
    @Nullable Integer readQueues,
    @Nullable Integer writeQueues,
    @Nullable Boolean readable,
    @Nullable Boolean writable,
    @Nullable Boolean ordered,
    @Nullable Map<String, String> attributes,
    @Nullable RetentionChange retention,
    @Nullable String type,
    @Nullable List<String> brokers) {

  /** Returns the configuration with the requested settings. */
  TopicConfig applyTo(TopicConfig before) {
    boolean readable = requireNonNullElse(readable(), before.readable());
    boolean writable = requireNonNullElse(writable(), before.writable());
    int permission =
        (before.permission() & TopicConfig.INHERIT)
            | (readable ? TopicConfig.READ : 0)
            | (writable ? TopicConfig.WRITE : 0);
    Map<String, String> attributes =
        new HashMap<>(requireNonNullElse(attributes(), before.attributes()));
    if (type != null) {
      attributes.put(TopicAttributes.MESSAGE_TYPE, type.toUpperCase(Locale.ROOT));
    }
    RetentionChange change = retention();
    return new TopicConfig(
        before.name(),
        requireNonNullElse(readQueues(), requireNonNullElse(queues(), before.readQueues())),
        requireNonNullElse(writeQueues(), requireNonNullElse(queues(), before.writeQueues())),
        permission,
        before.systemFlag(),
        requireNonNullElse(ordered(), before.ordered()),
        change == null ? attributes : change.applyTo(attributes));
  }

  /** Adds the warning about this request's retention, if any, to the note of its result. */
  Optional<String> withWarning(Optional<String> note) {
    return Stream.concat(
            note.stream(),
            RetentionChange.noteOnAge(retention == null ? null : retention.maxAge()).stream())
        .reduce((a, b) -> a + " " + b);
  }

  /** Returns the request that asks a broker for this configuration. */
  static TopicChangeRequest of(TopicConfig topic) {
    return new TopicChangeRequest(
        null,
        topic.readQueues(),
        null,
        topic.writeQueues(),
        topic.readable(),
        topic.writable(),
        topic.ordered(),
        topic.attributes(),
        null,
        null,
        null);
  }
}
