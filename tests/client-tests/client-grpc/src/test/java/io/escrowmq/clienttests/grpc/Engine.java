package io.escrowmq.clienttests.grpc;

import java.util.EnumSet;
import java.util.Set;

/** The storage engines to test. The engine {@code jdbc} has one constant for each database. */
enum Engine {
  COMMITLOG,
  ROCKSDB,
  H2,
  POSTGRESQL;

  /**
   * H2 and RocksDB run only in campaigns: H2 shares the engine's code with PostgreSQL, and RocksDB
   * passes the same contract as the commitlog.
   */
  static Set<Engine> ofThisRun() {
    return Boolean.getBoolean("escrowmq.campaign")
        ? EnumSet.allOf(Engine.class)
        : EnumSet.of(COMMITLOG, POSTGRESQL);
  }
}
