package io.escrowmq.server.rest.links;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.links.LinkStatus.Direction;
import io.escrowmq.spi.protocol.links.LinkStatus.QueueStatus;
import io.escrowmq.spi.storage.OwnCommand;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The link to one site. The other site's version, disk space and backlog are as it last reported
 * them.
 *
 * @param lastContact absent if the site has never connected
 * @param error why this server cannot reach the site; otherwise empty
 * @param inbound the messages that wait at the other site
 * @param outbound the messages that wait at this site
 * @param oldestAgeMs the age of the oldest waiting message; 0 if none waits
 * @param queues empty in a list of sites
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record LinkView(
    String site,
    boolean connected,
    @Nullable Instant lastContact,
    String error,
    LinkServer server,
    long inbound,
    long outbound,
    long oldestAgeMs,
    List<LinkProblem> problems,
    List<LinkQueue> queues) {

  /** The other site's version and the disk space of its store. A size is -1 if unknown. */
  record LinkServer(String version, long usedBytes, long freeBytes) {}

  /**
   * A condition that needs attention.
   *
   * @param code the kind of problem, such as {@code LINK_STOPPED}
   */
  record LinkProblem(String code, String text) {}

  /**
   * A linked queue, with the topic and number that it has at its source.
   *
   * @param direction {@code inbound} or {@code outbound}
   * @param broker the broker of this site that sends or receives the queue
   * @param position the next offset to copy
   * @param missed the messages that the source deleted before they were copied
   * @param stopReason empty unless the queue is stopped
   * @param skippable true if one message stops the queue; other stopped queues must be resumed
   */
  record LinkQueue(
      String direction,
      String broker,
      String sourceBroker,
      String topic,
      int queue,
      long position,
      long waiting,
      long oldestAgeMs,
      long missed,
      String stopReason,
      boolean skippable) {

    static LinkQueue of(QueueStatus it, String broker) {
      return new LinkQueue(
          it.direction().name().toLowerCase(Locale.ROOT),
          broker,
          it.sourceBroker(),
          it.source().topic(),
          it.source().queue(),
          it.position(),
          it.waiting(),
          it.oldestAgeMs(),
          it.missed(),
          it.stopReason(),
          it.skippable());
    }
  }

  static LinkView of(LinkStatus it, List<LinkQueue> queues) {
    return new LinkView(
        it.site(),
        it.connected(),
        it.lastContactMs() == 0 ? null : Instant.ofEpochMilli(it.lastContactMs()),
        it.error(),
        new LinkServer(it.server().version(), it.server().usedBytes(), it.server().freeBytes()),
        waiting(it, Direction.INBOUND),
        waiting(it, Direction.OUTBOUND),
        it.queues().stream().mapToLong(QueueStatus::oldestAgeMs).max().orElse(0),
        it.problems().stream()
            .map(
                problem -> new LinkProblem("LINK_" + problem.kind(), OwnCommand.in(problem.text())))
            .toList(),
        queues);
  }

  private static long waiting(LinkStatus status, Direction direction) {
    return status.queues().stream()
        .filter(it -> it.direction() == direction)
        .mapToLong(QueueStatus::waiting)
        .sum();
  }

  /** Combines the views that two brokers have of the same site. */
  LinkView plus(LinkView other) {
    LinkView newer =
        lastContact == null || (other.lastContact != null && other.lastContact.isAfter(lastContact))
            ? other
            : this;
    return new LinkView(
        site,
        connected && other.connected,
        newer.lastContact,
        error.isEmpty() ? other.error : error,
        newer.server,
        inbound + other.inbound,
        outbound + other.outbound,
        Math.max(oldestAgeMs, other.oldestAgeMs),
        Stream.concat(problems.stream(), other.problems.stream()).distinct().toList(),
        Stream.concat(queues.stream(), other.queues.stream()).toList());
  }
}
