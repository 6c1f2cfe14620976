package io.escrowmq.spi.protocol.letters;

import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.ArrayList;
import java.util.List;

/**
 * The times at which a group failed to process a message. Stored as a property of the copies that
 * the server makes for retries: {@code attempt:time} entries separated by spaces, with the time in
 * milliseconds since the epoch. Copies made by clients have no history or an incomplete one.
 */
public final class AttemptHistory {

  public static final String PROPERTY = "EMQ_FAILED_ATTEMPTS";

  /** The number of most recent attempts that are kept, so that the property stays short. */
  static final int MAX_ATTEMPTS = 20;

  /**
   * The history is added only to a properties text of at most this many characters. Even at three
   * bytes per character, a quarter of the size limit stays free.
   */
  private static final int MAX_PROPERTIES_CHARACTERS = MessageFormat.MAX_PROPERTIES_BYTES / 4;

  private AttemptHistory() {}

  /**
   * A failed attempt.
   *
   * @param number starts at 1
   * @param atMs when the message was sent back, in milliseconds since the epoch
   */
  public record Attempt(int number, long atMs) {}

  /**
   * Whether a property can be added without the risk of exceeding the size limit of the properties.
   * The broker would have to drop an application's property from a larger copy.
   */
  static boolean hasRoom(String propertiesText) {
    return propertiesText.length() <= MAX_PROPERTIES_CHARACTERS;
  }

  /** Returns the properties with one more failed attempt, or unchanged if there is no room. */
  public static String add(String propertiesText, Attempt failed) {
    if (!hasRoom(propertiesText)) {
      return propertiesText;
    }
    List<Attempt> attempts = new ArrayList<>(of(propertiesText));
    attempts.add(failed);
    StringBuilder text = new StringBuilder();
    for (Attempt it :
        attempts.subList(Math.max(0, attempts.size() - MAX_ATTEMPTS), attempts.size())) {
      text.append(text.isEmpty() ? "" : " ").append(it.number()).append(':').append(it.atMs());
    }
    return MessageProperties.set(propertiesText, PROPERTY, text.toString());
  }

  /** Parses the history, oldest attempt first. Malformed entries are skipped. */
  public static List<Attempt> of(String propertiesText) {
    List<Attempt> attempts = new ArrayList<>();
    String text = MessageProperties.find(propertiesText, PROPERTY).orElse("");
    for (String word : text.split(" ", -1)) {
      int colon = word.indexOf(':');
      if (colon > 0) {
        try {
          attempts.add(
              new Attempt(
                  Integer.parseInt(word, 0, colon, 10),
                  Long.parseLong(word, colon + 1, word.length(), 10)));
        } catch (NumberFormatException _) {
          // Skip the entry, because the sender may have put arbitrary text into the property.
        }
      }
    }
    return attempts;
  }
}
