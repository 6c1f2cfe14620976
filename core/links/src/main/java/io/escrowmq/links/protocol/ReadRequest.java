package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * Requests the next batch from a source.
 *
 * @param incarnationId the incarnation for which the offsets are valid
 * @param sequence the number of earlier reads in the session, by which the source rotates the queue
 *     that comes first in a batch
 */
public record ReadRequest(
    long incarnationId, List<TopicCursors> topics, int maxBytes, int waitMs, int sequence) {

  /**
   * The positions in one topic.
   *
   * @param filter tags or an SQL92 expression; empty for all messages
   * @param queueCount the number of queues when the session was opened; 0 if the topic was missing
   */
  public record TopicCursors(String topic, String filter, int queueCount, List<Cursor> cursors) {

    void write(ByteWriter out) {
      out.text(topic)
          .text(filter)
          .number(queueCount)
          .list(cursors, (it, to) -> to.number(it.queue()).number(it.offset()).flag(it.paused()));
    }

    static TopicCursors read(ByteReader in) {
      String topic = LinkCodec.name(in);
      String filter = in.text();
      int queues = in.between(0, LinkLimits.MAX_QUEUES);
      return new TopicCursors(
          topic,
          filter,
          queues,
          LinkCodec.list(
              in,
              queues,
              it -> new Cursor(it.between(0, queues - 1), LinkCodec.offset(it), it.flag())));
    }
  }

  /** The position in one queue. A paused queue is acknowledged but not read. */
  public record Cursor(int queue, long offset, boolean paused) {}

  public void write(ByteWriter out) {
    out.int64(incarnationId)
        .list(topics, TopicCursors::write)
        .number(maxBytes)
        .number(waitMs)
        .number(sequence);
  }

  public static ReadRequest read(ByteReader in) {
    long incarnationId = in.int64();
    List<TopicCursors> topics = new ArrayList<>();
    int queues = 0;
    for (int left = in.between(0, LinkLimits.MAX_QUEUES); left > 0; left--) {
      topics.add(TopicCursors.read(in));
      queues += topics.getLast().queueCount();
      if (queues > LinkLimits.MAX_QUEUES) {
        throw in.malformed("the request has too many queues");
      }
    }
    return new ReadRequest(
        incarnationId,
        topics,
        in.between(1, LinkLimits.MAX_BATCH_BYTES),
        in.between(0, LinkLimits.MAX_WAIT_MS),
        in.count());
  }
}
