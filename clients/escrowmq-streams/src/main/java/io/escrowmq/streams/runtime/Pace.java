package io.escrowmq.streams.runtime;

import java.util.List;

/**
 * Decides how many events each round of a batch runs through all steps. The size of their output is unknown in advance, so the count is derived from the previous round, and a batch that turns out too large is rerun with fewer events. Not thread-safe.
 */
final class Pace {
  /**
   * Below this count, events are processed one at a time and through the queues, so that every commit fits.
   */
  private static final int FEWEST = 8;

  /**
   * Small enough that the objects created for the events become garbage before the collector has to copy them.
   */
  static final int MOST = 2_048;

  private static final int GROWTH = 4;
  private static final double WANTED_FILL = 0.15;
  private static final double WANTED_MS = 100;

  /**
   * A batch starts no further round beyond this fill or the following duration.
   */
  private static final double FULL = 0.75;

  private static final long LONGEST_MS = 500;

  /**
   * The duration limit for the first batch of newly assigned tasks, whose consumers have been waiting since the previous owner stopped.
   */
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
   * Called when a round has ended.
   * @param fill the fraction of a commit that the round used, from 0 to 1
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

  /**
   * Called when the task runner's set of tasks has changed.
   */
  void beginSlowly() {
    longestMs = FIRST_MS;
  }

  /**
   * Called when a batch has ended with a commit.
   */
  void committed() {
    longestMs = Math.min(LONGEST_MS, GROWTH * longestMs);
  }

  /**
   * Called when a batch was too large.
   */
  void overflowed() {
    singlesLeft = events == FEWEST ? FEWEST : 0;
    events = Math.max(FEWEST, events / 4);
  }

  /**
   * Distributes events evenly over the inputs, starting at a rotating input. Returns the number left over.
   */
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
