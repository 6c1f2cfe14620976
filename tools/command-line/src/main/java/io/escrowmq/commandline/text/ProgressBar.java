package io.escrowmq.commandline.text;

import io.escrowmq.spi.storage.TimeSource;
import java.io.PrintWriter;
import java.util.Locale;

/**
 * Displays the progress of one task: a bar on a terminal, and periodic lines elsewhere. Not
 * thread-safe.
 */
public final class ProgressBar {

  /** The total of a task whose size is not known. */
  public static final long UNKNOWN = -1;

  private static final long BAR_INTERVAL_NANOS = 100_000_000L;
  private static final long LINE_INTERVAL_NANOS = 10_000_000_000L;
  private static final int BAR_WIDTH = 30;

  private final PrintWriter out;
  private final TimeSource time;
  private final boolean terminal;
  private final String name;
  private final long startedNanos;
  private long shownNanos;
  private boolean shown;
  private long done;
  private long total = UNKNOWN;

  /** Creates a bar labelled {@code name}, and starts timing the task. Displays nothing yet. */
  public ProgressBar(PrintWriter out, TimeSource time, boolean terminal, String name) {
    this.out = out;
    this.time = time;
    this.terminal = terminal;
    this.name = name;
    this.startedNanos = time.nanos();
    this.shownNanos = startedNanos;
  }

  /** Updates the counts without displaying them; see {@code refresh}. */
  public void set(long doneNow, long totalNow) {
    done = doneNow;
    total = totalNow;
  }

  /** Displays the progress, at most every 100 ms on a terminal and every 10 s elsewhere. */
  public void refresh() {
    if (time.nanos() - shownNanos >= (terminal ? BAR_INTERVAL_NANOS : LINE_INTERVAL_NANOS)) {
      show();
    }
  }

  /** Displays the final state. */
  public void end() {
    show();
    if (terminal) {
      out.println();
      out.flush();
    }
    shown = false;
  }

  /** Displays the final state, unless the task was too short to be displayed at all. */
  public void endIfShown() {
    if (shown) {
      end();
    }
  }

  private void show() {
    shownNanos = time.nanos();
    shown = true;
    if (terminal) {
      out.print('\r' + text() + "\u001b[K");
    } else {
      out.println(text());
    }
    out.flush();
  }

  private String text() {
    double seconds = Math.max((shownNanos - startedNanos) / 1e9, 1e-3);
    String label = String.format(Locale.ROOT, "  %-11s", name);
    long rate = Math.round(done / seconds);
    if (total == UNKNOWN) {
      return String.format(Locale.ROOT, "%s %d, %d/s", label, done, rate);
    }
    double part = total == 0 ? 1 : Math.min(1, (double) done / total);
    int filled = (int) (part * BAR_WIDTH);
    String bar = "#".repeat(filled) + ".".repeat(BAR_WIDTH - filled);
    return String.format(
        Locale.ROOT,
        "%s [%s] %3d %%  %d of %d, %d/s, %d s left",
        label,
        bar,
        (int) (part * 100),
        done,
        total,
        rate,
        rate == 0 ? 0 : (total - done) / rate);
  }
}
