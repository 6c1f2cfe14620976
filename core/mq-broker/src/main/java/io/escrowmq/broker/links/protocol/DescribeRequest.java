package io.escrowmq.broker.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * Requests a source's queues, compared with the incarnations and positions that the receiver has.
 */
public record DescribeRequest(
    List<String> topics, List<Incarnation> incarnations, List<LinkPosition> positions) {

  public void write(ByteWriter out) {
    out.texts(topics).list(incarnations, Incarnation::write).list(positions, LinkPosition::write);
  }

  public static DescribeRequest read(ByteReader in) {
    return new DescribeRequest(
        LinkCodec.list(in, LinkLimits.MAX_QUEUES, LinkCodec::name),
        Incarnation.readAll(in),
        LinkPosition.readAll(in));
  }
}
