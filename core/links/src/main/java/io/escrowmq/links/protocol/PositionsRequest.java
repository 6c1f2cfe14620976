package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.Map;

/** Requests a receiver's state for one source broker, and the queue counts of the target topics. */
public record PositionsRequest(String sourceBroker, List<String> targetTopics) {

  /**
   * The receiver's state.
   *
   * @param sessionId the only id with which the next session can be opened
   * @param writeQueues the number of write queues of each target topic that exists
   * @param compacted the target topics that are compacted
   */
  public record Response(
      long sessionId,
      List<Incarnation> incarnations,
      List<LinkPosition> positions,
      Map<String, Long> writeQueues,
      List<String> compacted) {

    public void write(ByteWriter out) {
      out.int64(sessionId)
          .list(incarnations, Incarnation::write)
          .list(positions, LinkPosition::write)
          .numbers(writeQueues);
      if (!compacted.isEmpty()) {
        out.texts(compacted);
      }
    }

    public static Response read(ByteReader in) {
      return new Response(
          in.int64(),
          Incarnation.readAll(in),
          LinkPosition.readAll(in),
          in.numbers(),
          in.hasMore() ? LinkCodec.list(in, LinkLimits.MAX_QUEUES, LinkCodec::name) : List.of());
    }
  }

  public void write(ByteWriter out) {
    out.text(sourceBroker).texts(targetTopics);
  }

  public static PositionsRequest read(ByteReader in) {
    return new PositionsRequest(
        LinkCodec.name(in), LinkCodec.list(in, LinkLimits.MAX_QUEUES, LinkCodec::name));
  }
}
