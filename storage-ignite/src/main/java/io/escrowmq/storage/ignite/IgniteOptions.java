package io.escrowmq.storage.ignite;

import io.escrowmq.database.store.writing.JobQueue;
import io.escrowmq.spi.storage.InvalidOptions;
import io.escrowmq.spi.storage.OptionReader;
import io.escrowmq.spi.storage.StorageOption;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The parsed settings of the engine.
 *
 * @param schema in upper case, as Ignite stores unquoted names; also the name of the zone
 * @param ownTimeoutMs how long to wait for another server to release the store
 */
record IgniteOptions(
    ConnectionOptions connection,
    String schema,
    String store,
    Zone zone,
    JobQueue.Limits limits,
    long writeDeadlineMs,
    long tailCacheBytes,
    long retentionIntervalMs,
    long ownTimeoutMs) {

  private static final long MIB = 1024 * 1024;
  private static final int MAX_GROUP_ROWS = 1024;
  private static final Pattern NAME = Pattern.compile("[A-Za-z][A-Za-z0-9_-]{0,43}");

  private static final StorageOption SCHEMA =
      StorageOption.text(
          "schema",
          "escrowmq",
          "Name of the schema and of the distribution zone, which the server creates.");
  static final StorageOption STORE =
      StorageOption.text(
          "store",
          "default",
          "Name of the store. Several stores can share the tables of a schema.");
  private static final StorageOption REPLICAS =
      StorageOption.number(
          "replicas", 3, "Replicas of the zone. An existing zone must have at least as many.");
  private static final StorageOption PARTITIONS =
      StorageOption.number(
          "partitions",
          4,
          "Partitions of the zone; cannot be changed later. Each shard is in one partition.");
  private static final StorageOption PROFILE =
      StorageOption.text(
          "storage-profile",
          "default",
          "Persistent storage profile of the tables; cannot be changed later.");
  private static final StorageOption GROUP_BYTES =
      StorageOption.size("group-bytes", 4 * MIB, "Maximum message bytes that share one commit.");
  private static final StorageOption PENDING_BYTES =
      StorageOption.size("pending-bytes", 64 * MIB, "Memory for sends that wait for Ignite.");
  static final StorageOption WRITE_DEADLINE =
      StorageOption.duration(
              "write-deadline",
              Duration.ofMillis(2_500),
              "How long a send waits for Ignite. Keep it below the timeout of your clients.")
          .underKey("write-deadline-ms");
  private static final StorageOption TAIL_CACHE =
      StorageOption.size(
              "tail-cache",
              64 * MIB,
              "Memory for the newest messages, shared by this server's shards; 0 for none.")
          .underKey("tail-cache-bytes");
  static final StorageOption RETENTION_INTERVAL =
      StorageOption.number(
          "retention-interval-ms",
          60_000,
          "Time between two runs of the retention, milliseconds; 0 for none.");

  static final List<StorageOption> ALL =
      Stream.concat(
              ConnectionOptions.ALL.stream(),
              Stream.of(
                  SCHEMA,
                  STORE,
                  REPLICAS,
                  PARTITIONS,
                  PROFILE,
                  GROUP_BYTES,
                  PENDING_BYTES,
                  WRITE_DEADLINE,
                  TAIL_CACHE,
                  RETENTION_INTERVAL))
          .toList();

  /** The properties of the distribution zone. */
  record Zone(int replicas, int partitions, String storageProfile) {}

  /** Parses the options, and throws {@link InvalidOptions} with all mistakes. */
  static IgniteOptions of(Map<String, String> options) {
    OptionReader reader = new OptionReader(IgniteStorageProvider.ID, options);
    IgniteOptions parsed =
        new IgniteOptions(
            ConnectionOptions.read(reader),
            name(reader, SCHEMA).toUpperCase(Locale.ROOT),
            name(reader, STORE),
            new Zone(
                reader.integer(REPLICAS, 1, 99),
                reader.integer(PARTITIONS, 1, 1024),
                name(reader, PROFILE)),
            new JobQueue.Limits(
                MAX_GROUP_ROWS,
                reader.number(GROUP_BYTES, 4096, 16 * MIB),
                reader.number(PENDING_BYTES, 32 * MIB, 4096 * MIB)),
            reader.number(WRITE_DEADLINE, 100, 600_000),
            reader.number(TAIL_CACHE, 0, 1L << 40),
            reader.number(RETENTION_INTERVAL, 0, Long.MAX_VALUE),
            reader.number("own-timeout-ms", 10_000, 0, 3_600_000));
    reader.check();
    return parsed;
  }

  /** Returns the options of a shard, which is a store of its own with a part of the tail cache. */
  IgniteOptions forShard(int shard, int shards) {
    return new IgniteOptions(
        connection,
        schema,
        store + "_" + shard,
        zone,
        limits,
        writeDeadlineMs,
        tailCacheBytes / Math.max(1, shards),
        retentionIntervalMs,
        ownTimeoutMs);
  }

  private static String name(OptionReader reader, StorageOption option) {
    String name = reader.text(option);
    if (!NAME.matcher(name).matches()) {
      reader.refuse(
          option.key(),
          "must be a letter and up to 43 letters, digits, hyphens or underscores, got " + name);
    }
    return name;
  }
}
