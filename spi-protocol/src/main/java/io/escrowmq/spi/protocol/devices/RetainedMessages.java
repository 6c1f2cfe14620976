package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Optional;

/** The last retained message of each path. It outlives the retention. Thread-safe; blocks. */
public interface RetainedMessages {

  /** Most paths that have one. */
  int MOST = 100_000;

  /** Longest body of one. */
  int MOST_BYTES = 256 * 1024;

  /**
   * Paths that have one and begin so, in the order of their bytes.
   *
   * @param after the last path of the page before; empty for the first page
   */
  List<String> paths(String prefix, String after, int limit);

  /** That of a path. */
  Optional<Message> find(String path);
}
