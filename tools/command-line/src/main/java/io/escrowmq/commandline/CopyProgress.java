package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.text.ProgressBar;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.node.StorageCopyException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.CopyStep;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Displays the progress of a copy: a progress bar on a terminal, and periodic lines elsewhere. Not
 * thread-safe.
 */
public final class CopyProgress implements StorageCopy.Progress {

  /**
   * The display is refreshed only after this many progress calls, because a refresh reads the clock
   * and progress is reported for every message.
   */
  private static final int CALLS_PER_CLOCK_READ = 256;

  private final PrintWriter out;
  private final TimeSource time;
  private final boolean terminal;
  private long calls;
  private CopyStep step = CopyStep.MESSAGES;
  private @Nullable ProgressBar bar;

  /** Creates a display, which draws a progress bar if {@code terminal} is true. */
  public CopyProgress(PrintWriter out, TimeSource time, boolean terminal) {
    this.out = out;
    this.time = time;
    this.terminal = terminal;
  }

  /** Runs a copy with a progress display, and translates a failure into a command error. */
  static <T> T of(CommandSpec command, Function<StorageCopy.Progress, T> copy) {
    CopyProgress progress =
        new CopyProgress(
            command.commandLine().getErr(), TimeSource.system(), TerminalText.isTerminal());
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
    ProgressBar current = bar;
    if (now != step || current == null) {
      end();
      step = now;
      current = new ProgressBar(out, time, terminal, now.name().toLowerCase(Locale.ROOT));
      bar = current;
    }
    current.set(doneNow, totalNow == CopyListener.UNKNOWN ? ProgressBar.UNKNOWN : totalNow);
    if (++calls % CALLS_PER_CLOCK_READ == 0 || doneNow == totalNow) {
      current.refresh();
    }
  }

  /** Prints the final state of the current step, if there is one. */
  public void end() {
    if (bar != null) {
      bar.end();
      bar = null;
    }
  }
}
