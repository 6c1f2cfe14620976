package io.escrowmq.clienttests.grpc;

import java.util.EnumSet;
import java.util.Set;

/** The storage engines to test. The engine {@code jdbc} has one constant for each database. */
enum Engine {
  COMMITLOG,
  ROCKSDB,
  H2,
  POSTGRESQL;

  /** Returns the default engine, or all engines in campaigns. */
  static Set<Engine> ofThisRun() {
    return Boolean.getBoolean("escrowmq.campaign")
        ? EnumSet.allOf(Engine.class)
        : EnumSet.of(COMMITLOG);
  }
}
