package io.escrowmq.spi.storage;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Pages through {@link MessageLog#queues}. */
public final class QueueListing {
  private static final int PAGE_SIZE = 1000;

  private QueueListing() {}

  /** Streams all queues of a log, and reads each page when it is needed. */
  public static Stream<QueueId> all(MessageLog log) {
    return Stream.iterate(
            log.queues(Optional.empty(), PAGE_SIZE),
            page -> !page.isEmpty(),
            page -> log.queues(Optional.of(page.getLast()), PAGE_SIZE))
        .flatMap(List::stream);
  }
}
