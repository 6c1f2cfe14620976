package io.escrowmq.links.connector;

import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.links.session.TopicMapping;
import java.time.Duration;
import java.util.List;

/**
 * The settings of a link, which copies topics between this site and another. This server opens the
 * connections.
 *
 * @param site the name of the other site
 * @param maxBytesPerSecond the limit for each direction, after compression; 0 for none
 * @param linger the pause before the next batch when no more messages are waiting
 */
public record LinkSettings(
    String site,
    Kind kind,
    RemoteServers remote,
    List<TopicMapping> outbound,
    List<TopicMapping> inbound,
    long maxBytesPerSecond,
    Duration linger) {

  /**
   * The product at the other site. A link from RocketMQ copies the topics that {@code ./mq migrate
   * --follow} has recorded in the store.
   */
  public enum Kind {
    ESCROWMQ,
    ROCKETMQ
  }

  public LinkSettings {
    LinkLimits.checkSite(site);
    outbound = List.copyOf(outbound);
    inbound = List.copyOf(inbound);
  }
}
