package io.escrowmq.server;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Messages before pages. When all members of a replicated store start at once, nobody is served
 * until they have elected their leaders. The web framework needs a third of a start's processor
 * time, so where processors are few it waits for that.
 */
final class HeadStart {

  private static final int FEW_PROCESSORS = 2;
  private static final long LOOK_MS = 50;

  /** Five seconds: a member without a majority has to say so by its health, too. */
  static final int MOST_LOOKS = 100;

  private HeadStart() {}

  /** Waits until the shards have brokers, here or elsewhere, but not for long. */
  static void await(int processors, BooleanSupplier served) {
    await(processors, served, () -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LOOK_MS)));
  }

  static void await(int processors, BooleanSupplier served, Runnable pause) {
    if (processors > FEW_PROCESSORS) {
      return;
    }
    for (int look = 0; look < MOST_LOOKS && !served.getAsBoolean(); look++) {
      pause.run();
    }
  }
}
