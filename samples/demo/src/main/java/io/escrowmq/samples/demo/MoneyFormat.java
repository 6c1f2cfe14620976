package io.escrowmq.samples.demo;

import java.util.Locale;

/** Formats amounts of money for display. */
public final class MoneyFormat {
  private MoneyFormat() {}

  /** Formats an amount, for example 123450 cents as {@code 1,234.50}. */
  public static String text(long cents) {
    return String.format(
        Locale.ROOT,
        "%s%,d.%02d",
        cents < 0 ? "-" : "",
        Math.abs(cents / 100),
        Math.abs(cents % 100));
  }
}
