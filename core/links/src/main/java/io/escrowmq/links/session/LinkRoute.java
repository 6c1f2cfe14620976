package io.escrowmq.links.session;

import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.PositionsRequest;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One direction of a link between two brokers.
 *
 * @param receivers all brokers of the receiving site, by name
 * @param receiverBroker the broker that this route copies to
 */
public record LinkRoute(
    String sourceSite,
    String sourceBroker,
    LinkEndpoint source,
    SortedMap<String, LinkEndpoint> receivers,
    String receiverBroker,
    List<TopicMapping> topics) {

  LinkEndpoint receiver() {
    return Objects.requireNonNull(receivers.get(receiverBroker));
  }

  PositionsRequest positionsRequest() {
    return new PositionsRequest(
        sourceBroker, topics.stream().map(TopicMapping::target).distinct().toList());
  }

  /** Returns this route with another endpoint for the source. */
  public LinkRoute withSource(LinkEndpoint endpoint) {
    return new LinkRoute(sourceSite, sourceBroker, endpoint, receivers, receiverBroker, topics);
  }

  /** Returns this route with another endpoint for its receiving broker. */
  public LinkRoute withReceiver(LinkEndpoint endpoint) {
    TreeMap<String, LinkEndpoint> all = new TreeMap<>();
    // The copy constructor fails if a broker is added concurrently.
    for (var receiver : receivers.entrySet()) {
      all.put(receiver.getKey(), receiver.getValue());
    }
    all.put(receiverBroker, endpoint);
    return new LinkRoute(sourceSite, sourceBroker, source, all, receiverBroker, topics);
  }
}
