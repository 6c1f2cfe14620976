package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A source broker's history and queues.
 *
 * @param incarnations oldest first; the last one is running
 * @param refusals the reason for each topic that may not be read
 * @param forkMessages the last message before the fork offset, for each queue in which the
 *     receiver's position is beyond that offset
 * @param compaction the compaction settings of each compacted topic, as topic attributes
 * @param replays the offset from which a queue is to be copied again, at an operator's request
 */
public record SourceDescription(
    List<Incarnation> incarnations,
    List<SourceQueue> queues,
    Map<String, String> refusals,
    Map<QueueId, ForkMessage> forkMessages,
    Map<String, Map<String, String>> compaction,
    Map<QueueId, Long> replays) {

  /**
   * The result of comparing the receiver's fingerprint with the source's message at the same
   * offset. The order of the constants is part of the wire format.
   */
  public enum Comparison {
    MATCHES,
    DIFFERS,
    UNAVAILABLE
  }

  /**
   * One queue of the source.
   *
   * @param bounds the queue's offsets, without those that only the archive has
   * @param forkOffset the queue's end at the start of {@link ResumeRules#firstUnknown}; negative if
   *     not recorded
   * @param startOffset where a new or resuming position begins
   */
  public record SourceQueue(
      QueueId id, QueueBounds bounds, long forkOffset, Comparison comparison, long startOffset) {

    void write(ByteWriter out) {
      LinkCodec.write(id, out)
          .number(bounds.min())
          .number(bounds.max())
          .number(forkOffset)
          .number(LinkCodec.indexOf(comparison, Comparison.values()))
          .number(startOffset);
    }

    static SourceQueue read(ByteReader in) {
      return new SourceQueue(
          LinkCodec.queue(in),
          new QueueBounds(LinkCodec.offset(in), LinkCodec.offset(in)),
          in.number(),
          LinkCodec.oneOf(in, Comparison.values()),
          LinkCodec.offset(in));
    }
  }

  public SourceDescription {
    if (incarnations.isEmpty()) {
      throw new IllegalArgumentException("a source has no incarnation");
    }
  }

  /** Describes a source without compacted topics. */
  public SourceDescription(
      List<Incarnation> incarnations,
      List<SourceQueue> queues,
      Map<String, String> refusals,
      Map<QueueId, ForkMessage> forkMessages) {
    this(incarnations, queues, refusals, forkMessages, Map.of(), Map.of());
  }

  public void write(ByteWriter out) {
    writeRequired(out);
    writeOptional(out);
  }

  /**
   * Writes the optional fields. They must be the last in a body, so an {@link OpenRequest} writes
   * its own fields first.
   */
  void writeOptional(ByteWriter out) {
    if (!forkMessages.isEmpty() || !compaction.isEmpty()) {
      out.list(
          forkMessages.entrySet(),
          (it, to) -> it.getValue().write(LinkCodec.write(it.getKey(), to)));
    }
    if (!compaction.isEmpty()) {
      out.list(
          compaction.entrySet(),
          (topic, to) ->
              to.text(topic.getKey())
                  .list(
                      topic.getValue().entrySet(),
                      (it, into) -> into.text(it.getKey()).text(it.getValue())));
      LinkCodec.writeOptional(
          replays, out, (it, to) -> LinkCodec.write(it.getKey(), to).number(it.getValue()));
    }
  }

  void writeRequired(ByteWriter out) {
    out.list(incarnations, Incarnation::write)
        .list(queues, SourceQueue::write)
        .list(refusals.entrySet(), (it, to) -> to.text(it.getKey()).text(it.getValue()));
  }

  public static SourceDescription read(ByteReader in) {
    return readRequired(in).withOptional(in);
  }

  SourceDescription withOptional(ByteReader in) {
    return new SourceDescription(
        incarnations,
        queues,
        refusals,
        LinkCodec.readOptional(in, LinkCodec::queue, ForkMessage::read),
        LinkCodec.readOptional(
            in,
            LinkCodec::name,
            it -> LinkCodec.readMap(it, new TreeMap<>(), LinkCodec::text, LinkCodec::text)),
        LinkCodec.readOptional(in, LinkCodec::queue, LinkCodec::offset));
  }

  static SourceDescription readRequired(ByteReader in) {
    List<Incarnation> incarnations = Incarnation.readAll(in);
    List<SourceQueue> queues = LinkCodec.list(in, LinkLimits.MAX_QUEUES, SourceQueue::read);
    Map<String, String> refusals =
        LinkCodec.readMap(in, new TreeMap<>(), LinkCodec::name, LinkCodec::text);
    return new SourceDescription(incarnations, queues, refusals, Map.of());
  }
}
