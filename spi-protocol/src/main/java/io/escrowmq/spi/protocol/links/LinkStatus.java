package io.escrowmq.spi.protocol.links;

import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;

/**
 * The state of the link to one site, as one broker sees it.
 *
 * @param declaredHere whether this server's settings declare the link, so that retention keeps its
 *     outbound messages
 * @param lastContactMs the time of the last request or response; 0 if there has been none
 * @param error the reason why this server cannot reach the site; otherwise empty
 * @param server the site's last report about itself
 */
@Internal
public record LinkStatus(
    String site,
    boolean declaredHere,
    boolean connected,
    long lastContactMs,
    String error,
    ServerInfo server,
    List<QueueStatus> queues,
    List<Problem> problems) {

  /** The direction of messages, seen from this broker. */
  public enum Direction {
    INBOUND,
    OUTBOUND
  }

  /** A server's version and the disk space of its store. A size is -1 if unknown. */
  public record ServerInfo(String version, long usedBytes, long freeBytes) {

    /** The value for a site that has not reported. */
    public static final ServerInfo UNKNOWN = new ServerInfo("", -1, -1);
  }

  /**
   * One linked queue.
   *
   * @param source the queue at the source
   * @param position the next offset to copy
   * @param waiting the number of offsets that are still to be copied
   * @param oldestAgeMs the age of the oldest waiting message; 0 if none waits
   * @param missed the number of messages that the source deleted before they were copied
   * @param stopReason why the queue is stopped; empty if the queue is not stopped
   * @param skippable whether the queue is stopped by a single message, which an operator can skip
   */
  public record QueueStatus(
      Direction direction,
      String sourceBroker,
      QueueId source,
      long position,
      long waiting,
      long oldestAgeMs,
      long missed,
      String stopReason,
      boolean skippable) {}

  /** A condition that needs an operator's attention. The text names the cause and the remedy. */
  public record Problem(ProblemKind kind, String text) {}

  /** The kinds of problems. The order is part of the wire format. */
  public enum ProblemKind {
    /** There has been no contact for 15 minutes. */
    SILENT,
    /** A queue or topic is not being copied. */
    STOPPED,
    /** The source deleted messages before they were copied. */
    GAP,
    /** A store was wiped or restored, or lost its last writes. */
    SITE_RESET,
    /** Two stores use the same site name. */
    SITE_TWICE
  }
}
