package io.escrowmq.samples.bank;

import java.io.Console;
import java.io.PrintStream;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Shows the demo's progress: as one updating line on a terminal, otherwise as periodic plain lines.
 * Print messages through {@link #printLine}, so that they do not corrupt the bar.
 */
final class ProgressBar implements AutoCloseable {
  private static final int WIDTH = 40;
  private static final long TERMINAL_PERIOD_MS = 100;
  private static final long PLAIN_PERIOD_MS = 2_000;

  private final PrintStream out;
  private final TransferTracker transferTracker;
  private final boolean terminal;
  private final CountDownLatch closed = new CountDownLatch(1);
  private String lastPlain = "";

  private ProgressBar(PrintStream out, TransferTracker transferTracker, boolean terminal) {
    this.out = out;
    this.transferTracker = transferTracker;
    this.terminal = terminal;
  }

  static ProgressBar show(
      PrintStream out, TransferTracker transferTracker, Map<String, String> environment) {
    ProgressBar bar = new ProgressBar(out, transferTracker, isTerminal(environment));
    Thread painter = new Thread(bar::drawUntilClosed, "progress");
    painter.setDaemon(true);
    painter.start();
    return bar;
  }

  /**
   * Whether ANSI sequences may be used: the output is a terminal, and plain text was not requested
   * (the NO_COLOR convention).
   */
  private static boolean isTerminal(Map<String, String> environment) {
    return Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent()
        && environment.getOrDefault("NO_COLOR", "").isEmpty()
        && !"dumb".equals(environment.get("TERM"));
  }

  /** Prints a line of text above the bar. */
  synchronized void printLine(String line) {
    if (terminal) {
      out.print("\r\u001b[K");
    }
    out.println(line);
    if (terminal) {
      draw();
    }
  }

  private void drawUntilClosed() {
    try {
      while (!closed.await(
          terminal ? TERMINAL_PERIOD_MS : PLAIN_PERIOD_MS, TimeUnit.MILLISECONDS)) {
        draw();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void draw() {
    int settled = transferTracker.settled();
    int total = transferTracker.total();
    int done = (int) ((long) WIDTH * settled / total);
    String numbers = settled + "/" + total + " transfers settled";
    if (terminal) {
      String bar = "=".repeat(done) + " ".repeat(WIDTH - done);
      out.print("\r\u001b[K\u001b[32m[" + bar + "]\u001b[0m " + numbers);
      out.flush();
    } else if (!numbers.equals(lastPlain)) {
      lastPlain = numbers;
      out.println("  " + numbers);
    }
  }

  @Override
  public void close() {
    closed.countDown();
    synchronized (this) {
      draw();
      if (terminal) {
        out.println();
      }
    }
  }
}
