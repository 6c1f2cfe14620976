package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Optional;

/**
 * The last retained message of each path. Retained messages are exempt from retention. Thread-safe
 * and blocking.
 */
public interface RetainedMessages {

  /** The maximum number of paths with a retained message. */
  int MAX_PATHS = 100_000;

  /**
   * @deprecated Use {@link #MAX_PATHS}.
   */
  @Deprecated int MOST = MAX_PATHS;

  /** The maximum body size of a retained message. */
  int MAX_BODY_BYTES = 256 * 1024;

  /**
   * @deprecated Use {@link #MAX_BODY_BYTES}.
   */
  @Deprecated int MOST_BYTES = MAX_BODY_BYTES;

  /**
   * Lists the paths with this prefix that have a retained message, in byte order.
   *
   * @param after the last path of the previous page; empty for the first page
   */
  List<String> paths(String prefix, String after, int limit);

  /** Returns the retained message of a path. */
  Optional<Message> find(String path);
}
