package io.escrowmq.spi.storage.testkit;

import java.util.random.RandomGenerator;

/**
 * Provides the seeds of randomized tests: the value of the system property {@code escrowmq.seed},
 * or a new random seed.
 */
public final class Seeds {

  /** The system property that sets the seed, to replay a failed run. */
  public static final String PROPERTY = "escrowmq.seed";

  private Seeds() {}

  /** Returns the seed of this run and prints it, so that the run can be repeated. */
  public static long seed(String test) {
    Long given = Long.getLong(PROPERTY);
    long seed = given != null ? given : RandomGenerator.getDefault().nextInt(Integer.MAX_VALUE);
    System.out.println(test + ": replay with -D" + PROPERTY + "=" + seed);
    return seed;
  }
}
