package io.escrowmq.links;

import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * The queues that operators have asked to copy to a site again. A request ends the site's session,
 * is part of every description of the queue, and is complete when the site reads from the described
 * offset. In memory. Thread-safe.
 */
final class ReplayRequests {
  private final Map<SiteQueue, Request> requests = new ConcurrentHashMap<>();

  private record SiteQueue(String site, QueueId queue) {}

  private record Request(State state, long offset) {}

  private enum State {
    REQUESTED,
    DESCRIBED,
    /** The site has continued at its position, as a release without replays does. */
    IGNORED
  }

  void add(String site, QueueId queue) {
    requests.put(new SiteQueue(site, queue), new Request(State.REQUESTED, 0));
  }

  /** Returns whether the description must ask for a replay of the queue from this offset. */
  boolean onDescribe(String site, QueueId queue, long offset) {
    return requests.replace(new SiteQueue(site, queue), new Request(State.DESCRIBED, offset))
        != null;
  }

  /** Ends the session if it began before a request for the queue. */
  void onRead(String site, QueueId queue, long offset) {
    requests.computeIfPresent(
        new SiteQueue(site, queue),
        (_, request) -> {
          if (request.state() == State.REQUESTED) {
            throw LinkEndpoint.staleSession(
                "an operator has requested a replay of " + queue.topic());
          }
          return offset <= request.offset() ? null : new Request(State.IGNORED, request.offset());
        });
  }

  /**
   * Drops the requests for topics that are no longer compacted, whose messages a replay would
   * repeat.
   */
  void retainTopics(Predicate<String> compacted) {
    requests.keySet().removeIf(it -> !compacted.test(it.queue().topic()));
  }

  /** Returns the topics whose replay the site has ignored. */
  List<String> ignoredBy(String site) {
    return requests.entrySet().stream()
        .filter(it -> it.getKey().site().equals(site) && it.getValue().state() == State.IGNORED)
        .map(it -> it.getKey().queue().topic())
        .distinct()
        .sorted()
        .toList();
  }
}
