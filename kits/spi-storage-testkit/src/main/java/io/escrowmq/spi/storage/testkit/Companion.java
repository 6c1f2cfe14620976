package io.escrowmq.spi.storage.testkit;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/**
 * An external process that an engine needs on the same disk, typically the database that the engine
 * writes to. A simulated power loss of the disk also stops this process.
 */
public interface Companion {

  /** The companion of an engine that needs no external process. Its methods do nothing. */
  Companion NONE =
      new Companion() {
        @Override
        public Map<String, String> start(Path directory, Map<String, String> environment) {
          return Map.of();
        }

        @Override
        public void kill() {
          // There is no process to kill.
        }
      };

  /**
   * Starts the process on the data in the given directory. Creates the directory if it is missing.
   *
   * @param environment environment variables for the process and its children, for example {@code
   *     LD_PRELOAD}
   * @return the engine options that connect the engine to the process
   * @throws IOException if the process does not start, for example because its data is corrupt
   */
  Map<String, String> start(Path directory, Map<String, String> environment) throws IOException;

  /**
   * Kills the process and its children, and waits until they have exited. Does nothing if none is
   * running.
   */
  void kill();
}
