package io.escrowmq.codec;

import java.util.Optional;

/**
 * When and where the original of a retry or dead letter was stored.
 *
 * @param storeMs milliseconds since the epoch
 */
public record OriginalPlace(long storeMs, int queue, long offset, long position) {
  /** The property in which a retry or dead letter has the {@link #text}. */
  public static final String PROPERTY = "EMQ_ORIGINAL_PLACE";

  /** Parses a {@link #text}; returns empty for any other text. */
  public static Optional<OriginalPlace> parse(String text) {
    String[] parts = text.split(" ", -1);
    try {
      return parts.length == 4
          ? Optional.of(
              new OriginalPlace(
                  Long.parseLong(parts[0]),
                  Integer.parseInt(parts[1]),
                  Long.parseLong(parts[2]),
                  Long.parseLong(parts[3])))
          : Optional.empty();
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  /** Returns the four numbers, separated by spaces. */
  public String text() {
    return storeMs + " " + queue + " " + offset + " " + position;
  }
}
