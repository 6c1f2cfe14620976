package io.escrowmq.sql.plan;

import io.escrowmq.sql.row.Row;
import io.escrowmq.streams.Window;
import io.escrowmq.streams.WindowGrid;
import io.escrowmq.streams.Windows;
import java.time.Duration;
import java.util.List;

/**
 * The windows that the columns {@code window_start} and {@code window_end} of a relation describe.
 *
 * @param grid the bounds of the windows; for sessions, only the size is used, as the gap
 * @param closed whether the rows are results of closed windows, so that all rows of a window have
 *     the same event time
 */
public record WindowSpec(Kind kind, WindowGrid grid, boolean closed) {
  /** The window functions. */
  public enum Kind {
    TUMBLE,
    HOP,
    CUMULATE,
    SESSION
  }

  /** Returns the gap of sessions, or 0 for other windows. */
  public long gapMs() {
    return kind == Kind.SESSION ? grid.size().millis() : 0;
  }

  public WindowSpec asClosed() {
    return new WindowSpec(kind, grid, true);
  }

  public Windows windows() {
    return kind == Kind.SESSION ? Windows.session(Duration.ofMillis(gapMs())) : Windows.of(grid);
  }

  /**
   * Returns {@code window_start}, {@code window_end} and {@code window_time} for each window that
   * contains a time. Must not be called for sessions.
   */
  public List<Row> containing(long timeMs) {
    return grid.containing(timeMs).stream().map(it -> columns(it.startMs(), it.endMs())).toList();
  }

  /**
   * Returns {@code window_start}, {@code window_end} and {@code window_time} for a window of the
   * streams library. The library ends a session at its last event, whereas SQL adds the gap.
   */
  public Row columns(Window<?> window) {
    return columns(window.start().toEpochMilli(), window.end().toEpochMilli() + gapMs());
  }

  private static Row columns(long startMs, long endMs) {
    return Row.of(startMs, endMs, endMs - 1);
  }

  /**
   * Describes the windows for state signatures. The text is stored with a job's state, so it must
   * not change.
   */
  public String signature() {
    if (grid.zone() != null || grid.cumulative() || !grid.offset().equals(WindowGrid.Length.ZERO)) {
      return grid.toString();
    }
    return kind + " " + grid.size() + (kind == Kind.HOP ? " every " + grid.step() : "");
  }
}
