package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.internal.client.SharedClient;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates and reads the transaction keys of one producer group. A key is {@code
 * GROUP-TIME-JOURNAL-UNIQUE} in hexadecimal digits; see {@code docs/formats/journal.md}. The keys
 * of a group sort by age, so the cleaner needs no index besides the primary key. Thread-safe.
 */
final class JournalKeys {

  private static final Pattern KEY =
      Pattern.compile("[0-9a-f]{8}-[0-9a-f]{11}-([0-9a-f]{16})-([0-9a-f]{10})[0-9a-f]{16}");
  private static final HexFormat HEX = HexFormat.of();

  private final String prefix;
  private final String instance = hash(UUID.randomUUID().toString()).substring(0, 10);

  /**
   * The prefix covers the servers, because only the cluster that holds a transaction can tell the
   * cleaner that its row is obsolete. One group uses two clusters during a migration.
   */
  JournalKeys(String group, SharedClient.Address cluster) {
    String servers =
        Stream.of(cluster.servers().split(";", -1)).sorted().collect(Collectors.joining(";"));
    this.prefix = hash(group, servers).substring(0, 8) + "-";
  }

  /** Returns the beginning of all keys of the group. */
  String prefix() {
    return prefix;
  }

  /** Returns a text that sorts after the group's keys from before the given time. */
  String boundAt(long timeMs) {
    return prefix + HEX.toHexDigits(timeMs, 11);
  }

  String next(String journalId, long timeMs) {
    return boundAt(timeMs)
        + "-"
        + journalId
        + "-"
        + instance
        + HEX.toHexDigits(ThreadLocalRandom.current().nextLong());
  }

  /** Returns whether the key belongs to the group, and was created before the given time. */
  boolean isOlder(String key, long timeMs) {
    return key.startsWith(prefix)
        && key.compareTo(boundAt(timeMs)) < 0
        && KEY.matcher(key).matches();
  }

  /** Returns whether this object has created the key. */
  boolean isOwn(String key) {
    Matcher parts = KEY.matcher(key);
    return parts.matches() && parts.group(2).equals(instance);
  }

  /** Returns the id of the journal that a key names; empty for a key of another format. */
  static Optional<String> journalId(String key) {
    Matcher parts = KEY.matcher(key);
    return parts.matches() ? Optional.of(parts.group(1)) : Optional.empty();
  }

  /** Returns the first 16 hexadecimal digits of the SHA-256 of the lines. */
  static String hash(String... lines) {
    try {
      byte[] text = String.join("\n", lines).getBytes(StandardCharsets.UTF_8);
      return HEX.formatHex(MessageDigest.getInstance("SHA-256").digest(text), 0, 8);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
