package io.escrowmq.device.topics.rows;

import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Computes from the session rows where persistent sessions would resume after a crash. Usable on
 * any thread; blocks.
 */
public record StoredCursorScanner(SessionWriter sessionWriter, SessionStore sessionStore) {

  /**
   * Returns the lowest offset that any session still needs, for each of the given queues that a
   * session subscribes to.
   */
  public Map<QueueId, Long> lowest(Set<QueueId> queues) {
    // The head readers' offsets are read before the sessions, the reverse of the order in which a
    // checkpoint writes them. A session that has fallen behind these offsets is then always seen as
    // lagging.
    Map<QueueId, Long> readers = ReaderRow.offsets(sessionWriter);
    Map<String, List<QueueId>> byTopic =
        queues.stream().collect(Collectors.groupingBy(QueueId::topic));
    Map<QueueId, Long> lowest = new HashMap<>();
    sessionStore.scan((_, session) -> {

      // QoS 0 subscriptions are ignored: a resumed session skips their old messages anyway.
      SubscribedTopics.of(
              session.filters().stream()
                  .map(SessionRow.StoredSubscription::filter)
                  .filter(it -> it.qos() > 0))
          .among(byTopic.keySet())
          .flatMap(topic -> byTopic.getOrDefault(topic, List.of()).stream())
          .forEach(queue -> lowest.merge(queue, needed(session, queue, readers), Math::min));
    });
    return lowest;
  }

  private static long needed(SessionRow session, QueueId queue, Map<QueueId, Long> readers) {
    long offset = session.cursorAfterCrash(queue, readers.getOrDefault(queue, 0L));
    for (SessionRow.StoredDelivery storedDelivery : session.inFlight()) {
      if (storedDelivery.source() instanceof SessionRow.InQueue location
          && location.queue().equals(queue)) {
        offset = Math.min(offset, location.offset());
      }
    }
    return offset;
  }
}
