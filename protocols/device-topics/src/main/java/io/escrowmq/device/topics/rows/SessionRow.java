package io.escrowmq.device.topics.rows;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The complete state of a session, which {@link SessionStore} changes atomically.
 *
 * @param incarnation distinguishes the session from earlier sessions of the same client
 * @param awaySinceMs the time of the disconnect, in milliseconds since the epoch; {@link
 *     #CONNECTED} while connected
 * @param address the address of the last connection
 * @param caughtUp the offsets of the queues in which the session is caught up. The session has been
 *     offered all messages below the offset and, while connected, also all below the offset of the
 *     {@link ReaderRow}. An unlisted queue has offset 0
 * @param lagging the exact offsets of the queues in which the session lags
 * @param inFlight the unacknowledged messages, oldest first
 */
public record SessionRow(
    long incarnation,
    long expirySeconds,
    long awaySinceMs,
    String address,
    List<StoredSubscription> filters,
    Map<QueueId, Long> caughtUp,
    Map<QueueId, Long> lagging,
    List<StoredDelivery> inFlight) {

  /** The value of {@link #awaySinceMs} while the session is connected. */
  public static final long CONNECTED = 0;

  private static final int FORMAT = 1;
  private static final int QOS = 0x03;
  private static final int NO_LOCAL = 0x04;
  private static final int AS_PUBLISHED = 0x08;
  private static final int SCANNING = 0x10;
  private static final int RETAIN = 0x04;
  private static final int RELEASED = 0x08;
  private static final int FROM_RETAINED = 0x10;

  /**
   * A stored subscription.
   *
   * @param from the offset in each queue at which the subscription begins; omitted once the session
   *     has read past them
   * @param retainedAfter the last path whose retained message was sent; empty before the first
   *     retained message, and null once all have been sent
   * @param sinceMs when the retained messages were requested, in milliseconds since the epoch; 0
   *     once all have been sent
   */
  public record StoredSubscription(
      TopicFilter filter, Map<QueueId, Long> from, @Nullable String retainedAfter, long sinceMs) {}

  /**
   * A message that was sent and is not fully acknowledged.
   *
   * @param released whether the client has received the message and is being sent the release of
   *     its packet id
   */
  public record StoredDelivery(
      int packetId,
      int qos,
      boolean retain,
      boolean released,
      List<Integer> filterIds,
      Source source) {}

  /** The location from which a message is read for redelivery. */
  public sealed interface Source {

    /** Returns the topic of the message. */
    default String topic() {
      return switch (this) {
        case InQueue it -> it.queue().topic();
        case RetainedAt it -> DevicePaths.topicOf(it.path());
      };
    }
  }

  /** A location in a queue. */
  public record InQueue(QueueId queue, long offset) implements Source {}

  /**
   * The retained message of a path.
   *
   * @param version distinguishes the message from earlier and later retained messages of the path
   */
  public record RetainedAt(String path, long version) implements Source {

    /**
     * Returns the location of a retained message. The version is a digest of the properties, which
     * include the unique key.
     */
    public static RetainedAt of(String path, Message retained) {
      return new RetainedAt(
          path, ByteBuffer.wrap(HashFunctions.sha256(retained.propertiesText())).getLong());
    }
  }

  /** Returns the row of a new session. */
  public static SessionRow empty(long incarnation) {
    return new SessionRow(incarnation, 0, CONNECTED, "", List.of(), Map.of(), Map.of(), List.of());
  }

  /** Returns the first offset of a queue that a disconnected session has not been offered. */
  public long cursor(QueueId queue) {
    Long exact = lagging.get(queue);
    return exact != null ? exact : caughtUp.getOrDefault(queue, 0L);
  }

  /**
   * Like {@link #cursor}, but also valid for a connected session, given the offset in the queue's
   * {@code ReaderRow}.
   */
  public long cursorAfterCrash(QueueId queue, long reader) {
    boolean follows = awaySinceMs == CONNECTED && !lagging.containsKey(queue);
    return follows ? Math.max(cursor(queue), reader) : cursor(queue);
  }

  /**
   * Converts the row of a session that was connected during a crash into the row of a disconnected
   * session.
   *
   * @param readers the stored reader offsets of the subscribed queues
   */
  public SessionRow afterCrash(long nowMs, Map<QueueId, Long> readers) {
    Map<QueueId, Long> reached = new HashMap<>(caughtUp);
    readers.forEach((queue, offset) -> reached.put(queue, cursorAfterCrash(queue, offset)));
    reached.keySet().removeAll(lagging.keySet());
    return new SessionRow(
        incarnation, expirySeconds, nowMs, address, filters, reached, lagging, inFlight);
  }

  /** Returns the row value. */
  public Bytes value() {
    ByteWriter out = new ByteWriter().int8(FORMAT).int64(incarnation);
    out.int32(expirySeconds).int64(awaySinceMs).text16(address).int16(filters.size());
    filters.forEach(subscription -> write(subscription, out));
    write(caughtUp, out);
    write(lagging, out);
    out.int16(inFlight.size());
    inFlight.forEach(delivery -> write(delivery, out));
    return Bytes.wrap(out.toArray());
  }

  private static void write(StoredSubscription subscription, ByteWriter out) {
    TopicFilter filter = subscription.filter();
    String after = subscription.retainedAfter();
    int flags =
        filter.qos()
            | bit(filter.noLocal(), NO_LOCAL)
            | bit(filter.retainAsPublished(), AS_PUBLISHED)
            | bit(after != null, SCANNING);
    out.text16(filter.text()).int8(flags).int32(filter.id());
    if (after != null) {
      out.text16(after).int64(subscription.sinceMs());
    }
    write(subscription.from(), out);
  }

  private static void write(StoredDelivery delivery, ByteWriter out) {
    int flags =
        delivery.qos()
            | bit(delivery.retain(), RETAIN)
            | bit(delivery.released(), RELEASED)
            | bit(delivery.source() instanceof RetainedAt, FROM_RETAINED);
    out.int16(delivery.packetId()).int8(flags).int16(delivery.filterIds().size());
    delivery.filterIds().forEach(id -> out.int32(id));
    switch (delivery.source()) {
      case RetainedAt it -> out.text16(it.path()).int64(it.version());
      case InQueue it ->
          out.text16(it.queue().topic()).int32(it.queue().queue()).int64(it.offset());
    }
  }

  private static void write(Map<QueueId, Long> offsets, ByteWriter out) {
    Map<String, Map<Integer, Long>> byTopic = new TreeMap<>();
    offsets.forEach((queue, offset) ->
        byTopic.computeIfAbsent(queue.topic(), _ -> new TreeMap<>()).put(queue.queue(), offset));
    out.int32(byTopic.size());
    byTopic.forEach((topic, queues) -> {
      out.text16(topic).int32(queues.size());
      queues.forEach((queue, offset) -> out.int32(queue).int64(offset));
    });
  }

  private static int bit(boolean set, int bit) {
    return set ? bit : 0;
  }

  /** Decodes a row. */
  public static SessionRow of(Bytes value) {
    ByteReader in = ByteReader.ofRow("a device session", value.toArray());
    DeviceTable.SESSIONS.requireFormat(in.uint8(), FORMAT);
    return new SessionRow(
        in.int64(),
        in.uint32(),
        in.int64(),
        in.text16(),
        in.list(in.uint16(), SessionRow::readSubscription),
        offsets(in),
        offsets(in),
        in.list(in.uint16(), SessionRow::readDelivery));
  }

  private static StoredSubscription readSubscription(ByteReader in) {
    String text = in.text16();
    int flags = in.uint8();
    TopicFilter filter =
        new TopicFilter(
            text, flags & QOS, (flags & NO_LOCAL) != 0, (flags & AS_PUBLISHED) != 0, in.int32());
    String after = (flags & SCANNING) == 0 ? null : in.text16();
    long sinceMs = after == null ? 0 : in.int64();
    return new StoredSubscription(filter, offsets(in), after, sinceMs);
  }

  private static StoredDelivery readDelivery(ByteReader in) {
    int packetId = in.uint16();
    int flags = in.uint8();
    List<Integer> ids = in.list(in.uint16(), ByteReader::int32);
    Source source =
        (flags & FROM_RETAINED) != 0
            ? new RetainedAt(in.text16(), in.int64())
            : new InQueue(new QueueId(in.text16(), in.int32()), in.int64());
    return new StoredDelivery(
        packetId, flags & QOS, (flags & RETAIN) != 0, (flags & RELEASED) != 0, ids, source);
  }

  private static Map<QueueId, Long> offsets(ByteReader in) {
    Map<QueueId, Long> offsets = new HashMap<>();
    for (int topics = in.int32(); topics > 0; topics--) {
      String topic = in.text16();
      for (int queues = in.int32(); queues > 0; queues--) {
        offsets.put(new QueueId(topic, in.int32()), in.int64());
      }
    }
    return offsets;
  }
}
