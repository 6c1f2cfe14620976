package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.Map;

/**
 * Asks a source to describe its queues, and to compare them with the incarnations and positions
 * that the receiver has stored.
 *
 * @param filters the filter expression of each topic that has a filter
 */
public record DescribeRequest(
    List<String> topics,
    List<Incarnation> incarnations,
    List<LinkPosition> positions,
    Map<String, String> filters) {

  public void write(ByteWriter out) {
    out.texts(topics).list(incarnations, Incarnation::write).list(positions, LinkPosition::write);
    LinkCodec.writeOptional(filters, out, (it, to) -> to.text(it.getKey()).text(it.getValue()));
  }

  public static DescribeRequest read(ByteReader in) {
    return new DescribeRequest(
        LinkCodec.list(in, LinkLimits.MAX_QUEUES, LinkCodec::name),
        Incarnation.readAll(in),
        LinkPosition.readAll(in),
        LinkCodec.readOptional(in, LinkCodec::name, ByteReader::text));
  }
}
