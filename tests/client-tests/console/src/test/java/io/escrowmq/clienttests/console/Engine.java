package io.escrowmq.clienttests.console;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The storage engines to test. The engine {@code jdbc} has one constant for each database. */
enum Engine {
  COMMITLOG,
  ROCKSDB,
  H2,
  POSTGRESQL;

  /** Returns the server settings that select this engine. */
  List<String> settings() {
    return switch (this) {
      case COMMITLOG -> List.of("--escrowmq.storage.type=commitlog");
      case ROCKSDB -> List.of("--escrowmq.storage.type=rocksdb");
      case H2 ->
          List.of(
              "--escrowmq.storage.type=jdbc",
              "--escrowmq.storage.jdbc.url=jdbc:h2:mem:console;DB_CLOSE_DELAY=-1");
      case POSTGRESQL -> Database.settings("console");
    };
  }

  /** Returns the default engine, or all engines in campaigns. */
  static Set<Engine> ofThisRun() {
    return Boolean.getBoolean("escrowmq.campaign")
        ? EnumSet.allOf(Engine.class)
        : EnumSet.of(COMMITLOG);
  }
}
