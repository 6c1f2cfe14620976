package io.escrowmq.streams.runtime;

import java.util.List;

/**
 * How many events a round of a cycle takes through all steps. Nobody knows beforehand how much they
 * will write, so it goes by the last round, and a cycle that turns out too large is done again with
 * fewer. For one thread.
 */
final class Pace {
  /** With fewer, events go one by one, and through the queues: then every commit fits. */
  private static final int FEWEST = 8;

  /** Few enough for what they become to be garbage before the collector has to move it. */
  static final int MOST = 2_048;

  private static final int GROWTH = 4;
  private static final double WANTED_FILL = 0.15;
  private static final double WANTED_MS = 100;

  /** A cycle has no further round beyond these. */
  private static final double FULL = 0.75;

  private static final long LONGEST_MS = 500;

  /** The same for the first cycle of new tasks, whose readers have waited since the last owner. */
  private static final long FIRST_MS = 8;

  private long longestMs = FIRST_MS;
  private int events = 64;
  private int singlesLeft;

  int events() {
    return isSingle() ? 1 : events;
  }

  boolean isSingle() {
    return singlesLeft > 0;
  }

  /**
   * A round has ended.
   *
   * @param fill how much of a commit it took, 0 to 1
   */
  void done(int taken, double fill, long tookMs) {
    if (isSingle()) {
      singlesLeft -= Math.min(1, taken);
    } else if (taken >= events / 2 || tookMs > WANTED_MS) {
      double factor =
          Math.min(
              GROWTH, Math.min(WANTED_FILL / Math.max(0, fill), WANTED_MS / (double) (tookMs + 1)));
      events = (int) Math.max(FEWEST, Math.min(MOST, taken * factor));
    }
  }

  boolean hasRoom(double fill, long tookMs) {
    return fill < FULL && tookMs < longestMs;
  }

  /** The lane has other tasks. */
  void beginSlowly() {
    longestMs = FIRST_MS;
  }

  /** A cycle has ended with a commit. */
  void committed() {
    longestMs = Math.min(LONGEST_MS, GROWTH * longestMs);
  }

  /** A cycle was too large. */
  void overflowed() {
    singlesLeft = events == FEWEST ? FEWEST : 0;
    events = Math.max(FEWEST, events / 4);
  }

  /** Shares events out evenly, beginning with one of the inputs; tells how many are left. */
  static int allow(List<Input> inputs, int events, long turn) {
    int left = events;
    int wanting = (int) inputs.stream().filter(Pace::wants).count();
    while (left > 0 && wanting > 0) {
      int share = Math.max(1, left / wanting);
      for (int i = 0; i < inputs.size() && left > 0; i++) {
        Input input = inputs.get((int) ((turn + i) % inputs.size()));
        if (wants(input)) {
          int more = Math.min(Math.min(share, left), input.available() - input.allowed);
          input.allowed += more;
          left -= more;
          wanting -= wants(input) ? 0 : 1;
        }
      }
    }
    return left;
  }

  private static boolean wants(Input input) {
    return input.available() > input.allowed && !input.source.task().isParked();
  }
}
