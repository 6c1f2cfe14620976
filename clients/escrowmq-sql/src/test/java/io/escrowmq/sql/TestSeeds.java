package io.escrowmq.sql;

import java.util.Random;

/** The seed of random tests. */
public final class TestSeeds {
  private TestSeeds() {}

  public static Random random() {
    long seed = Long.getLong("escrowmq.seed", new Random().nextLong());
    System.out.println("escrowmq.seed=" + seed);
    return new Random(seed);
  }
}
