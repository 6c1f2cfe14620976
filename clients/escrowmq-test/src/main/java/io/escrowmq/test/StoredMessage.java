package io.escrowmq.test;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.List;

/**
 * A message that is visible to consumers.
 *
 * @param queue the number of its queue
 * @param offset its offset in that queue
 * @param tag empty if there is none
 * @param keys empty if there are none
 * @param text the body, decoded as UTF-8
 */
public record StoredMessage(int queue, long offset, String tag, List<String> keys, String text) {

  private static final int FIELDS = 5;

  public StoredMessage {
    keys = List.copyOf(keys);
  }

  /** Parses a line of the server's response. */
  static StoredMessage parse(String line) {
    String[] fields = line.split("\t", FIELDS);
    return new StoredMessage(
        Integer.parseInt(fields[0]),
        Long.parseLong(fields[1]),
        fields[2],
        fields[3].isEmpty() ? List.of() : List.of(fields[3].split(" ")),
        new String(Base64.getDecoder().decode(fields[4]), UTF_8));
  }
}
