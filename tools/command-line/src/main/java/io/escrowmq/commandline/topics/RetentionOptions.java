package io.escrowmq.commandline.topics;

import io.escrowmq.commandline.text.RestFields;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for a topic's retention and compaction. The server validates their values. */
public final class RetentionOptions {

  @Option(
      names = "--retention",
      paramLabel = "AGE",
      description =
          "Delete messages at this age: whole hours or days such as 30d, forever, or default (the"
              + " store's retention; for a compacted topic, forever)")
  @Nullable String maxAge;

  @Option(
      names = "--retention-size",
      paramLabel = "SIZE",
      description = "Delete the oldest messages beyond this size on each broker: 10GB, or none")
  @Nullable String maxSize;

  @Option(
      names = "--backlog-quota",
      paramLabel = "SIZE",
      description =
          "Refuse sends at this size of unfinished messages on each broker: 100GB, or default")
  @Nullable String backlogQuota;

  @Option(
      names = "--compact",
      negatable = true,
      description = "Keep only the newest message of each key")
  @Nullable Boolean compact;

  @Option(
      names = "--compaction-key",
      paramLabel = "SOURCE",
      description = "The key for compaction: keys, ordering-key, or any of the two (default)")
  @Nullable String compactionKey;

  @Option(
      names = "--compaction-lag",
      paramLabel = "TIME",
      description = "Do not compact messages younger than this (default: 10m)")
  @Nullable String compactionLag;

  @Option(
      names = "--tombstone-retention",
      paramLabel = "TIME",
      description = "Keep the message that deletes a key for at least this long (default: 1d)")
  @Nullable String tombstoneRetention;

  /** Returns the member {@code retention} of a request, or null if no option was given. */
  public @Nullable Map<String, Object> fields() {
    Map<String, Object> fields =
        RestFields.of(
            "maxAge", maxAge,
            "maxSize", maxSize,
            "backlogQuota", backlogQuota,
            "compact", compact,
            "compactionKey", compactionKey,
            "compactionLag", compactionLag,
            "tombstoneRetention", tombstoneRetention);
    return fields.isEmpty() ? null : fields;
  }
}
