package io.escrowmq.inbox.checkpoint;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;

/** Derives the ids of a consumer's own messages, so that a replay sends them with the same ids. */
public final class DerivedIds {

  /**
   * Marks a derived id for brokers. As the IPv4 address in an official client's id, it is reserved.
   */
  private static final String PREFIX = "F0DE21ED";

  private static final int HASH_BYTES = 12;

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
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256")
              .digest(text.toString().getBytes(StandardCharsets.UTF_8));
      return PREFIX + HexFormat.of().withUpperCase().formatHex(hash, 0, HASH_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }

  public static boolean isDerived(String id) {
    return id.startsWith(PREFIX);
  }
}
