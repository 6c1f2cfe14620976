package io.escrowmq.archive.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The last part of an object's name. Every upload gets a new name, so a server that has lost its
 * shard cannot overwrite an object of the new owner.
 *
 * @param number the object's position in its topic, from 0
 * @param generation changes when a restored or copied store takes the archive over
 * @param nonce random for each upload
 */
public record ObjectName(long number, int generation, int nonce) {

  /** The folder with one marker for each store, named by the store's archive id. */
  public static final String STORES = "stores/";

  /** The folder with one subfolder for each store, named by the store's archive id. */
  public static final String MESSAGES = "messages/";

  private static final Pattern NAME = Pattern.compile(".*/([0-9]{12})-([0-9a-f]{8})([0-9a-f]{8})");
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_-]");
  private static final int MAX_FOLDER_CHARS = 180;

  /** Returns the folder of a topic's objects, in characters that need no escaping in a URL. */
  public static String folder(String archiveId, String topic) {
    StringBuilder name = new StringBuilder();
    for (byte unit : topic.getBytes(UTF_8)) {
      String character = Character.toString(unit & 0xFF);
      name.append(
          PLAIN.matcher(character).matches() ? character : "." + HexFormat.of().toHexDigits(unit));
    }
    if (name.length() > MAX_FOLDER_CHARS) {
      name.setLength(MAX_FOLDER_CHARS);
      name.append(ObjectChecksums.sha256(topic.getBytes(UTF_8)));
    }
    return topicsFolder(archiveId) + name + "/";
  }

  /** Returns the folder that contains the folders of a store's topics. */
  public static String topicsFolder(String archiveId) {
    return MESSAGES + archiveId + "/";
  }

  /** Parses a full name; empty if the archive did not create the name. */
  public static Optional<ObjectName> parse(String name) {
    Matcher parts = NAME.matcher(name);
    return parts.matches()
        ? Optional.of(
            new ObjectName(
                Long.parseLong(parts.group(1)),
                HexFormat.fromHexDigits(parts.group(2)),
                HexFormat.fromHexDigits(parts.group(3))))
        : Optional.empty();
  }

  /** Returns the full name. */
  public String in(String archiveId, String topic) {
    return folder(archiveId, topic)
        + String.format(Locale.ROOT, "%012d-%08x%08x", number, generation, nonce);
  }
}
