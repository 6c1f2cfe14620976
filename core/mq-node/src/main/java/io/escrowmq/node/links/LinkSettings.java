package io.escrowmq.node.links;

import io.escrowmq.broker.links.protocol.LinkLimits;
import io.escrowmq.broker.links.session.TopicMapping;
import java.time.Duration;
import java.util.List;

/**
 * A link that this server opens.
 *
 * @param site the name of the other site
 * @param maxBytesPerSecond the limit for each direction, after compression; 0 for none
 * @param linger the pause after a batch that has emptied the queues
 */
public record LinkSettings(
    String site,
    Kind kind,
    RemoteServers remote,
    List<TopicMapping> outbound,
    List<TopicMapping> inbound,
    long maxBytesPerSecond,
    Duration linger) {

  /** The product at the other site. A link from RocketMQ takes its topics from the migration. */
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
