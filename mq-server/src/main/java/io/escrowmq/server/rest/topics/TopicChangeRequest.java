package io.escrowmq.server.rest.topics;

import static java.util.Objects.requireNonNullElse;

import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.server.retention.RetentionChange;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The requested settings of a topic. An absent setting keeps its value or gets the default.
 *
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
    @Nullable String type) {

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
}
