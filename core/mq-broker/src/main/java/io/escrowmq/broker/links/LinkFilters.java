package io.escrowmq.broker.links;

import io.escrowmq.spi.protocol.Subscription;
import java.util.regex.Pattern;

/** Interprets the filter setting of a link. Stateless. */
public final class LinkFilters {

  private static final Pattern TAGS =
      Pattern.compile("[^\\s=<>'()|]++(?:\\s*+\\|\\|\\s*+[^\\s=<>'()|]++)*+");

  private LinkFilters() {}

  /** Returns a tag subscription for words that are separated by {@code ||}, and otherwise SQL92. */
  public static Subscription subscription(String topic, String filter) {
    String text = filter.isBlank() ? Subscription.ALL : filter.strip();
    return new Subscription(
        topic, TAGS.matcher(text).matches() ? Subscription.TAG : Subscription.SQL92, text, 0);
  }
}
