package io.escrowmq.tables.internal;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates and reads the transaction keys of one producer group. A key is {@code
 * GROUP-TIME-JOURNAL-UNIQUE} in hexadecimal digits; see {@code docs/internals/formats/journal.md}.
 * The keys of a group sort by age, so the cleaner needs no index besides the primary key.
 * Thread-safe.
 */
public final class JournalKeys {

  private static final Pattern KEY =
      Pattern.compile(
          "[0-9a-f]{8}-[0-9a-f]{11}-([0-9a-f]{16})-([0-9a-f]{6})[0-9a-f]{6}([0-9a-f]{14})");

  /** Begins the origin in a key. Release 1.0.0 has random digits in that place. */
  private static final String ORIGIN_MARK = "ffff";

  /** Replaces the {@link #ORIGIN_MARK} if the sender can reach only one server. */
  private static final String SINGLE_POOL_MARK = "fffe";

  /** Replace the two marks above if a committed {@link SenderMark} covers the key's time. */
  private static final String COVERED_ORIGIN_MARK = "fffd";

  private static final String COVERED_SINGLE_POOL_MARK = "fffc";

  private static final HexFormat HEX = HexFormat.of();

  private final String group;
  private final String prefix;
  private final String mark;
  private final String coveredMark;
  private final String instance;
  private final AtomicLong counter;

  /** Saves two hashes for each key. */
  private volatile @Nullable Origin lastOrigin;

  private record Origin(String location, DatabaseLogin login, String digits) {}

  /** Creates the keys for servers whose cluster has no id, or has not told it yet. */
  public JournalKeys(String group, String servers, boolean singlePool) {
    this.group = group;
    this.mark = singlePool ? SINGLE_POOL_MARK : ORIGIN_MARK;
    this.coveredMark = singlePool ? COVERED_SINGLE_POOL_MARK : COVERED_ORIGIN_MARK;
    this.prefix =
        prefixOf(
            group, Stream.of(servers.split(";", -1)).sorted().collect(Collectors.joining(";")));
    this.instance = JournalRandomness.name().substring(0, 6);
    this.counter = new AtomicLong(HexFormat.fromHexDigitsToLong(JournalRandomness.name()));
  }

  private JournalKeys(JournalKeys original, String clusterId) {
    this.group = original.group;
    this.mark = original.mark;
    this.coveredMark = original.coveredMark;
    this.prefix = prefixOf(group, clusterId);
    this.instance = original.instance;
    this.counter = original.counter;
  }

  private static String prefixOf(String group, String cluster) {
    return hash(group, cluster).substring(0, 8) + "-";
  }

  /**
   * Returns this instance's keys for a cluster. Their prefix covers the id, because only the
   * cluster that holds a transaction can tell that its row is obsolete, and clusters in different
   * networks can have one address.
   */
  public JournalKeys inCluster(String clusterId) {
    return new JournalKeys(this, clusterId);
  }

  /** Returns the beginning of all keys of the group. */
  public String prefix() {
    return prefix;
  }

  /** Returns a text that sorts after the group's keys from before the given time. */
  public String boundAt(long timeMs) {
    return prefix + HEX.toHexDigits(timeMs, 11);
  }

  /** Returns a key for the row that a login writes into the journal at a location. */
  public String next(String journalId, String location, DatabaseLogin login, long timeMs) {
    return next(journalId, location, login, timeMs, false);
  }

  /** Returns a key that also records whether a committed {@link SenderMark} covers its time. */
  public String next(
      String journalId, String location, DatabaseLogin login, long timeMs, boolean covered) {
    String unique = instance + HEX.toHexDigits(counter.incrementAndGet(), 6);
    String origin = (covered ? coveredMark : mark) + originDigits(location, login);
    return boundAt(timeMs) + "-" + journalId + "-" + unique + origin;
  }

  private String originDigits(String location, DatabaseLogin login) {
    Origin origin = lastOrigin;
    if (origin == null || !origin.location().equals(location) || !origin.login().equals(login)) {
      String digits = digest(location, login.route()) + digest(location, login.instance());
      origin = new Origin(location, login, digits);
      lastOrigin = origin;
    }
    return origin.digits();
  }

  /**
   * Returns whether the table is known to be the one to which the key's transaction has written.
   * Only then does a missing row mean a rollback.
   *
   * @param ids the table's ids, which decide for a key without an origin
   */
  public static boolean belongsTo(String key, JournalTable table, Set<String> ids)
      throws SQLException {
    String origin = originOf(key);
    if (!origin.startsWith(ORIGIN_MARK) && !isCovered(key) && !isFromSinglePool(key)) {
      return journalId(key).filter(ids::contains).isPresent();
    }
    String location = table.location();
    return origin.startsWith(digest(location, table.login().route()), ORIGIN_MARK.length())
        || origin.endsWith(digest(location, table.login().instance()));
  }

  static boolean isFromSinglePool(String key) {
    return Stream.of(SINGLE_POOL_MARK, COVERED_SINGLE_POOL_MARK)
        .anyMatch(originOf(key)::startsWith);
  }

  private static boolean isCovered(String key) {
    return Stream.of(COVERED_ORIGIN_MARK, COVERED_SINGLE_POOL_MARK)
        .anyMatch(originOf(key)::startsWith);
  }

  /** Returns whether the table lacks a row that was committed before the key was created. */
  public static boolean isNewerThan(String key, JournalTable table) throws SQLException {
    Matcher parts = KEY.matcher(key);
    if (!parts.matches() || !isCovered(key)) {
      return false;
    }
    long timeMs = timeOf(key);
    return table.marks(parts.group(2)).stream().noneMatch(it -> it.covers(timeMs));
  }

  /** Returns whether a cleaner may have deleted the key's row. */
  public static boolean mayBeCleaned(String key, JournalTable table) throws SQLException {
    return KEY.matcher(key).matches() && timeOf(key) <= table.cleanedUntilMs(key);
  }

  /** Returns the time in a key that has a {@link #journalId}. */
  public static long timeOf(String key) {
    return HexFormat.fromHexDigitsToLong(key.split("-", -1)[1]);
  }

  /** Returns the digits that distinguish this object's keys. */
  public String instance() {
    return instance;
  }

  private static String originOf(String key) {
    Matcher parts = KEY.matcher(key);
    return parts.matches() ? parts.group(3) : "";
  }

  private static String digest(String location, String server) {
    return hash(location, server).substring(0, 5);
  }

  /** Returns whether the key belongs to the group, and was created before the given time. */
  public boolean isOlder(String key, long timeMs) {
    return key.startsWith(prefix)
        && key.compareTo(boundAt(timeMs)) < 0
        && KEY.matcher(key).matches();
  }

  /** Returns whether this object has created the key. */
  public boolean isOwn(String key) {
    Matcher parts = KEY.matcher(key);
    return parts.matches() && parts.group(2).equals(instance);
  }

  /** Returns the id of the journal that a key names; empty for a key of another format. */
  public static Optional<String> journalId(String key) {
    Matcher parts = KEY.matcher(key);
    return parts.matches() ? Optional.of(parts.group(1)) : Optional.empty();
  }

  /** Returns a journal's id. The URL is empty for an application without tenants. */
  public static String idOf(String name, String location, String url) {
    return hash(name, location, url.replaceFirst("[?;].*", ""));
  }

  /** Returns the first 16 hexadecimal digits of the SHA-256 of the lines. */
  public static String hash(String... lines) {
    return sha256(String.join("\n", lines).getBytes(StandardCharsets.UTF_8)).substring(0, 16);
  }

  /** Returns the SHA-256 in hexadecimal digits. */
  public static String sha256(byte[] content) {
    try {
      return HEX.formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
