package io.escrowmq.broker.encryption;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of a key file ({@code docs/internals/formats/users.md}).
 *
 * @param entries the keys and the entry {@link #PLAINTEXT}, in the file's order; never empty
 * @param lost the ids of keys that the operator has declared lost
 */
public record KeyRing(List<Entry> entries, Set<String> lost) {

  /**
   * The marker for "not encrypted". The marker is used as a line of the key file, and in place of a
   * key's id.
   */
  public static final String PLAINTEXT = "plaintext";

  /** The keys of a server without a key file. */
  public static final KeyRing NONE = new KeyRing(List.of(new Entry(0, Optional.empty())), Set.of());

  public static final int MAX_KEYS = 100;

  /** The remedy text that tells an operator how to create a key. */
  public static final String KEY_REMEDY =
      "Write one key on each line: 32 random bytes in Base64 or in hexadecimal, as 'openssl rand"
          + " -base64 32' prints them.";

  private static final Pattern HEX = Pattern.compile("\\p{XDigit}{64}");
  private static final Pattern BASE64 = Pattern.compile("[A-Za-z0-9+/_-]{43}=?");
  private static final Pattern LOST = Pattern.compile("(?i)lost\\h+(\\p{XDigit}{16})");

  /**
   * A line of the file.
   *
   * @param line the line's number, from 1
   * @param key empty for {@link #PLAINTEXT}
   */
  public record Entry(int line, Optional<EncryptionKey> key) {

    /** Returns the key's id, or {@link #PLAINTEXT}. */
    public String id() {
      return key.map(EncryptionKey::id).orElse(PLAINTEXT);
    }
  }

  public KeyRing {
    entries = List.copyOf(entries);
    lost = Set.copyOf(lost);
  }

  /**
   * Parses the lines of a key file. If a key occurs on several lines, only the first line counts.
   *
   * @throws EncryptionKeyException if a line is invalid, or the file has no key or too many
   */
  public static KeyRing parse(List<String> lines) {
    Map<String, Entry> entries = new LinkedHashMap<>();
    Set<String> lost = new TreeSet<>();
    for (int index = 0; index < lines.size(); index++) {
      String text = lines.get(index).split("#", 2)[0].strip();
      Matcher lostKey = LOST.matcher(text);
      if (lostKey.matches()) {
        lost.add(lostKey.group(1).toLowerCase(Locale.ROOT));
      } else if (!text.isEmpty()) {
        Entry entry = entry(index + 1, text);
        entries.putIfAbsent(entry.id(), entry);
      }
    }
    KeyRing ring = new KeyRing(new ArrayList<>(entries.values()), lost);
    ring.check();
    return ring;
  }

  private static Entry entry(int line, String text) {
    if (text.equalsIgnoreCase(PLAINTEXT)) {
      return new Entry(line, Optional.empty());
    }
    return new Entry(line, Optional.of(new EncryptionKey(material(line, text))));
  }

  private static byte[] material(int line, String text) {
    if (HEX.matcher(text).matches()) {
      return HexFormat.of().parseHex(text);
    }
    if (BASE64.matcher(text).matches()) {
      return Base64.getDecoder().decode(text.replace('-', '+').replace('_', '/'));
    }
    if (text.regionMatches(true, 0, "lost ", 0, "lost ".length())) {
      throw new EncryptionKeyException(
          "line " + line + " does not name a lost key",
          "Write 'lost' and the key's id, which has 16 hexadecimal digits.");
    }
    throw new EncryptionKeyException(
        "line " + line + " is not a key: " + describe(text), KEY_REMEDY);
  }

  /** Describes an invalid line without quoting it, because the line may be most of a key. */
  private static String describe(String text) {
    if (text.startsWith("-----")) {
      return "it belongs to a PEM file";
    }
    if (text.contains("\"") || text.contains("'")) {
      return "it contains quotation marks";
    }
    return text.matches("[A-Za-z0-9+/_-]+={0,2}")
        ? "it has " + text.length() + " characters, but a key has 44 in Base64 or 64 in hexadecimal"
        : "it contains more than a key, such as a name, a space or a second key";
  }

  private void check() {
    if (entries.isEmpty()) {
      throw new EncryptionKeyException("the file contains no key", KEY_REMEDY);
    }
    if (entries.stream().filter(entry -> entry.key().isPresent()).count() > MAX_KEYS) {
      throw new EncryptionKeyException(
          "the file contains more than " + MAX_KEYS + " keys",
          "Remove the keys that './mq user keys' shows as unused.");
    }
    for (Entry entry : entries) {
      if (lost.contains(entry.id())) {
        throw new EncryptionKeyException(
            "key " + entry.id() + " is declared lost, but is on line " + entry.line(),
            "Remove the line 'lost " + entry.id() + "'.");
      }
    }
  }

  /** Returns the first entry: the key with which secrets are encrypted, or the plaintext marker. */
  public Entry active() {
    return entries.getFirst();
  }

  /** Returns the keys, by id. */
  public Map<String, EncryptionKey> keys() {
    Map<String, EncryptionKey> keys = new LinkedHashMap<>();
    entries.forEach(entry -> entry.key().ifPresent(key -> keys.put(key.id(), key)));
    return keys;
  }

  /** Whether a broker with these keys must refuse a row that is stored with this key id. */
  public boolean lacks(String id) {
    return !id.equals(PLAINTEXT)
        && !lost.contains(id)
        && entries.stream().noneMatch(entry -> entry.id().equals(id));
  }
}
