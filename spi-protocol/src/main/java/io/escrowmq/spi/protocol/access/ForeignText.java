package io.escrowmq.spi.protocol.access;

import java.util.regex.Pattern;

/**
 * Sanitizes untrusted text, such as names and reasons from a client, before that text is written to
 * a log or an error message. Stateless.
 */
public final class ForeignText {

  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");

  private ForeignText() {}

  /** Replaces control characters, so that the text cannot forge log lines. */
  public static String inOneLine(String text) {
    return CONTROL.matcher(text).replaceAll("?");
  }
}
