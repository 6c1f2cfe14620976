package io.escrowmq.inbox.checkpoint;

import io.escrowmq.tables.internal.JournalKeys;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/** Derives the ids of a consumer's own messages, so that a replay sends them with the same ids. */
public final class DerivedIds {

  /**
   * Marks a derived id for brokers. As the IPv4 address in an official client's id, it is reserved.
   */
  private static final String PREFIX = "F0DE21ED";

  private static final int HASH_DIGITS = 24;

  private DerivedIds() {}

  /**
   * Returns an id of 32 hexadecimal digits. The function must never change.
   *
   * @param number counts the messages to this topic that the incoming message has caused, from 0
   */
  public static String of(
      String group, String tenant, String incomingId, String topic, int number) {
    StringBuilder text = new StringBuilder();
    for (String part : List.of(group, tenant, incomingId, topic, Integer.toString(number))) {
      text.append(part.length()).append(':').append(part);
    }
    String hash = JournalKeys.sha256(text.toString().getBytes(StandardCharsets.UTF_8));
    return PREFIX + hash.substring(0, HASH_DIGITS).toUpperCase(Locale.ROOT);
  }

  public static boolean isDerived(String id) {
    return id.startsWith(PREFIX);
  }
}
