package io.escrowmq.server.rest.configuration;

import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.rest.scope.ContentVersion;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A request to apply a file.
 *
 * @param yaml the text of the file
 * @param prune true to delete the objects that the file's sections omit
 * @param confirm true to confirm all changes that lose no unread message
 * @param confirmed the confirmed changes of a preview, such as {@code delete topics/orders}, each
 *     with its {@code unread}. A change that would lose more is refused
 * @param versions the version of each change of a preview, by {@code object}. If present, pruning
 *     deletes no other object, and any other change is refused with 412
 * @param reason the reason, which is kept in the audit log
 */
record ConfigurationRequest(
    @Nullable String yaml,
    @Nullable Boolean prune,
    @Nullable Boolean confirm,
    @Nullable Map<String, Long> confirmed,
    @Nullable Map<String, String> versions,
    @Nullable String reason) {

  /** Whether pruning may delete an object, which a preview must have shown. */
  boolean covers(String object) {
    return versions == null || versions.containsKey(object);
  }

  /** Rejects the request unless every change is as previewed, and is confirmed if necessary. */
  void requireConfirmed(List<ConfigurationChange> changes) {
    for (ConfigurationChange change : changes) {
      if (versions != null && !change.version().equals(versions.get(change.object()))) {
        throw ContentVersion.conflict("Nothing was applied, because " + change.object());
      }
    }
    for (ConfigurationChange change : changes) {
      boolean consents = Boolean.TRUE.equals(confirm) && change.unread() == 0;
      if (change.needsConfirmation() && !consents && limitOf(change).isEmpty()) {
        throw ApiException.conflict(
            "CONFIRMATION_REQUIRED",
            "Nothing was changed: '%s' can delete settings and %s unread messages, and was not confirmed"
                .formatted(change.title(), change.unread()),
            "Review the preview, and repeat the request with the change and its 'unread' in 'confirmed'.");
      }
      MessageLossGuard.require(
          maxUnread(change), change.unread(), "unread messages of " + change.object());
    }
  }

  long maxUnread(ConfigurationChange change) {
    return limitOf(change).orElse(0L);
  }

  private Optional<Long> limitOf(ConfigurationChange change) {
    return Optional.ofNullable(confirmed).map(it -> it.get(change.title()));
  }
}
