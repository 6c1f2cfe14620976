package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * The last retained message of each path. Retained messages are exempt from retention. Thread-safe
 * and blocking.
 */
public interface RetainedMessages {

  /** A nominal limit of retained messages. The broker enforces a server setting instead. */
  int MAX_PATHS = 100_000;

  /** A nominal limit of a retained message's body. The broker enforces a server setting instead. */
  int MAX_BODY_BYTES = 256 * 1024;

  /**
   * Lists the paths with this prefix that have a retained message, in byte order.
   *
   * @param after the last path of the previous page; empty for the first page
   */
  List<String> paths(String prefix, String after, int limit);

  /** Returns the retained message of a path. */
  Optional<Message> find(String path);

  /**
   * Lists the paths that match a filter, in a fixed order. A listed path may have no retained
   * message while a write is in flight.
   *
   * @param after the last path of the previous page; empty for the first page
   */
  default List<String> matching(String filter, String after, int limit) {
    throw new UnsupportedOperationException("this server does not search retained messages");
  }

  /**
   * Deletes retained messages that have expired, and returns their number. One call reads a bounded
   * number of messages; call periodically, from one thread at a time.
   *
   * @param nowMs the time of a monotonic clock
   * @param remainingMs returns the time until a message expires: 0 or less if the message has
   *     expired, and {@link Long#MAX_VALUE} if it never does
   */
  default int deleteExpired(long nowMs, ToLongFunction<Message> remainingMs) {
    return 0;
  }
}
