package io.escrowmq.broker.messages;

import java.util.regex.Pattern;

/**
 * Recognizes the ids that listeners derive from their incoming messages, and repeat in a replay.
 */
public final class DerivedMessageIds {

  private static final Pattern FORM = Pattern.compile("F0DE21ED[0-9A-F]{24}");

  private DerivedMessageIds() {}

  public static boolean isDerived(String id) {
    return FORM.matcher(id).matches();
  }
}
