package io.escrowmq.server.rest.groups;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.server.rest.scope.ContentVersion;
import org.jspecify.annotations.Nullable;

/**
 * The state of a group on which a change or a deletion is based.
 *
 * @param version if present, the request is refused with 412 unless the group has this version
 * @param expected the maximum number of unfinished messages that may be lost, as in {@code
 *     messages} of a deletion's preview; none if absent
 */
record GroupPreconditions(@Nullable String version, @Nullable Long expected) {

  ConfigurationEdit requiringVersion(String group) {
    return ContentVersion.precondition(
        CatalogKind.GROUP, group, version, ContentVersion::of, "Group " + group);
  }
}
