package io.escrowmq.server.rest.topics;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The options of a change that may lose messages.
 *
 * @param preview true to report the loss without changing anything
 * @param expected the maximum number of unread messages that may be lost, as in {@code unread} of
 *     the preview; none if absent
 * @param version the version of the preview; the change is refused with 412 if the topic has
 *     another
 * @param reason the reason, which is kept in the audit log
 * @param confirm true to apply a change that shortens the retention or changes compaction
 */
record TopicChangeOptions(
    @Nullable Boolean preview,
    @Nullable Long expected,
    @Nullable String version,
    @Nullable String reason,
    @Nullable Boolean confirm) {

  boolean isPreview() {
    return Boolean.TRUE.equals(preview);
  }

  long maxUnread() {
    return Objects.requireNonNullElse(expected, 0L);
  }
}
