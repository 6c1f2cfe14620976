package io.escrowmq.server.rest.jobs;

import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The content versions of jobs. A job's number cannot serve, because it starts at 1 again when the
 * job is deleted and created.
 */
final class JobVersions {

  private JobVersions() {}

  static String of(Optional<StoredJob> job) {
    return job.map(it -> ContentVersion.ofParts(it.version(), it.owner(), it.script()))
        .orElse(ContentVersion.ABSENT);
  }

  /** Combines the versions of the brokers, which differ after an interrupted change. */
  static String ofAll(Stream<@Nullable String> versions) {
    List<String> distinct = versions.filter(Objects::nonNull).distinct().toList();
    return distinct.size() == 1 ? distinct.getFirst() : ContentVersion.ofParts(distinct);
  }
}
