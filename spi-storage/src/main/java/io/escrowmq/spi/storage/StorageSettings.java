package io.escrowmq.spi.storage;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * The operator's settings for a store.
 *
 * @param directory the directory for an embedded engine's files; created if missing
 * @param durability the durability of a completed write, unless the batch overrides it
 * @param decisionRetention how long released and discarded hold ids are kept
 * @param retention the rule for deleting visible messages
 * @param options the engine-specific settings, with kebab-case keys and without the engine's prefix
 */
public record StorageSettings(
    Path directory,
    Durability durability,
    Duration decisionRetention,
    RetentionPolicy retention,
    Map<String, String> options) {

  /** The default time for which decided hold ids are kept. */
  public static final Duration DEFAULT_DECISION_RETENTION = Duration.ofDays(7);

  public StorageSettings {
    options = Map.copyOf(options);
    if (decisionRetention.isNegative() || decisionRetention.isZero()) {
      throw new IllegalArgumentException(
          "decisionRetention must be positive: " + decisionRetention);
    }
  }

  /** Settings with every default, for the given directory. */
  public static StorageSettings defaults(Path directory) {
    return new StorageSettings(
        directory,
        Durability.DURABLE,
        DEFAULT_DECISION_RETENTION,
        RetentionPolicy.DEFAULT,
        Map.of());
  }

  /** Returns a copy with a different durability. */
  public StorageSettings withDurability(Durability other) {
    return new StorageSettings(directory, other, decisionRetention, retention, options);
  }

  /** Returns a copy with a different decision retention. */
  public StorageSettings withDecisionRetention(Duration other) {
    return new StorageSettings(directory, durability, other, retention, options);
  }

  /** Returns a copy with a different retention policy. */
  public StorageSettings withRetention(RetentionPolicy other) {
    return new StorageSettings(directory, durability, decisionRetention, other, options);
  }

  /** Returns a copy whose options are replaced by these. */
  public StorageSettings withOptions(Map<String, String> others) {
    return new StorageSettings(directory, durability, decisionRetention, retention, others);
  }
}
