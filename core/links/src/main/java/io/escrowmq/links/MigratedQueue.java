package io.escrowmq.links;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;

/**
 * The position of a link in one queue of a RocketMQ cluster. {@code ./mq migrate --follow} writes
 * the first position.
 *
 * @param next the next offset to copy
 * @param alignedUntil below this offset, a message has the same offset in the source and target
 *     queues
 * @param missed the number of messages that RocketMQ deleted before they were copied
 * @param last the last message that the link has copied; none before the first
 */
public record MigratedQueue(
    QueueId target,
    String sourceBroker,
    int sourceQueue,
    long next,
    long alignedUntil,
    long missed,
    MessageFingerprint last) {

  public static final String TABLE = "link-migrated-queues";

  /** Returns the mutation that stores this position. */
  public Mutation.Put put() {
    return LinkTables.put(
        TABLE,
        key(),
        out ->
            last.write(
                out.text(target.topic())
                    .number(target.queue())
                    .text(sourceBroker)
                    .number(sourceQueue)
                    .number(next)
                    .number(alignedUntil)
                    .number(missed)));
  }

  String key() {
    return target.topic() + "@" + target.queue();
  }

  static MigratedQueue of(TableRow row) {
    ByteReader in = LinkTables.valueOf(row);
    return new MigratedQueue(
        new QueueId(in.text(), in.count()),
        in.text(),
        in.count(),
        in.number(),
        in.number(),
        in.number(),
        in.hasMore() ? MessageFingerprint.read(in) : MessageFingerprint.NONE);
  }

  /** Returns the source queue, with its queue number on the RocketMQ broker. */
  public QueueId source() {
    return new QueueId(target.topic(), sourceQueue);
  }

  /**
   * Advances {@code alignedUntil} to {@code next} if no message was missed and the target queue
   * ends at {@code next}. Local sends would have made the target queue longer, so equal ends prove
   * that there were none.
   */
  MigratedQueue withTargetEnd(long end) {
    return missed == 0 && end == next
        ? new MigratedQueue(target, sourceBroker, sourceQueue, next, next, 0, last)
        : this;
  }
}
