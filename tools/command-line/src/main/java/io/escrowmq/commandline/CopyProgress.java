package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.node.StorageCopyException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.CopyStep;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.function.Function;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Displays the progress of a copy: a progress bar on a terminal, and periodic lines elsewhere. Not
 * thread-safe.
 */
public final class CopyProgress implements StorageCopy.Progress {

  private static final long BAR_INTERVAL_NANOS = 100_000_000L;
  private static final long LINE_INTERVAL_NANOS = 10_000_000_000L;
  private static final int BAR_WIDTH = 30;

  /** Avoids reading the clock for every message. */
  private static final int CALLS_PER_CLOCK_READ = 256;

  private final PrintWriter out;
  private final TimeSource time;
  private final boolean terminal;
  private long startedNanos;
  private long shownNanos;
  private long calls;
  private boolean open;
  private CopyStep step = CopyStep.MESSAGES;
  private long done;
  private long total;

  /** Creates a display for an output that may be a terminal. */
  public CopyProgress(PrintWriter out, TimeSource time, boolean terminal) {
    this.out = out;
    this.time = time;
    this.terminal = terminal;
  }

  /** Whether the process is attached to a terminal. */
  public static boolean isTerminal() {
    return TerminalText.isTerminal();
  }

  /** Runs a copy with a progress display, and translates a failure into a command error. */
  static <T> T of(CommandSpec command, Function<StorageCopy.Progress, T> copy) {
    CopyProgress progress =
        new CopyProgress(command.commandLine().getErr(), TimeSource.system(), isTerminal());
    try {
      return copy.apply(progress);
    } catch (StorageCopyException e) {
      int code =
          switch (e.reason()) {
            case NO_SOURCE -> ExitCode.NOT_FOUND;
            case NOT_USABLE -> ExitCode.CONFLICT;
            case FAILED -> ExitCode.FAILED;
          };
      throw new CliException(code, String.valueOf(e.getMessage()), e.remedy());
    } finally {
      progress.end();
    }
  }

  @Override
  public void onPhase(String what) {
    end();
    out.println(what);
    out.flush();
  }

  @Override
  public void progress(CopyStep now, long doneNow, long totalNow) {
    if (now != step || !open) {
      end();
      step = now;
      startedNanos = time.nanos();
      shownNanos = startedNanos;
      open = true;
    }
    done = doneNow;
    total = totalNow;
    if (++calls % CALLS_PER_CLOCK_READ == 0 || done == total) {
      long nanos = time.nanos();
      if (nanos - shownNanos >= (terminal ? BAR_INTERVAL_NANOS : LINE_INTERVAL_NANOS)) {
        show(nanos);
      }
    }
  }

  /** Prints the final state of the current step, if there is one. */
  public void end() {
    if (open) {
      show(time.nanos());
      if (terminal) {
        out.println();
      }
      out.flush();
      open = false;
    }
  }

  private void show(long nanos) {
    shownNanos = nanos;
    String text = text(nanos);
    if (terminal) {
      out.print('\r' + text + "\u001b[K");
    } else {
      out.println(text);
    }
    out.flush();
  }

  private String text(long nanos) {
    double seconds = Math.max((nanos - startedNanos) / 1e9, 1e-3);
    String name = String.format(Locale.ROOT, "  %-11s", name());
    long rate = Math.round(done / seconds);
    if (total == CopyListener.UNKNOWN) {
      return String.format(Locale.ROOT, "%s %d, %d/s", name, done, rate);
    }
    double part = total == 0 ? 1 : (double) done / total;
    int filled = (int) (part * BAR_WIDTH);
    String bar = "#".repeat(filled) + ".".repeat(BAR_WIDTH - filled);
    return String.format(
        Locale.ROOT,
        "%s [%s] %3d %%  %d of %d, %d/s, %d s left",
        name,
        bar,
        (int) (part * 100),
        done,
        total,
        rate,
        rate == 0 ? 0 : (total - done) / rate);
  }

  private String name() {
    return step.name().toLowerCase(Locale.ROOT);
  }
}
