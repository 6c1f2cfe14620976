package io.escrowmq.rehearsal.site;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Locale;

/** Prints the rehearsal's steps with the elapsed time. */
public final class Progress {

  private Progress() {}

  public static void heading(String text) {
    System.out.println();
    print("== " + text);
  }

  public static void print(String text) {
    Duration elapsed = Duration.ofMillis(ManagementFactory.getRuntimeMXBean().getUptime());
    System.out.printf(
        Locale.ROOT, "%02d:%02d %s%n", elapsed.toMinutes(), elapsed.toSecondsPart(), text);
  }
}
