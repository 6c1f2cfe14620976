package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices;
import io.escrowmq.spi.protocol.positions.ConsumerPosition;
import io.escrowmq.spi.protocol.positions.PositionServices;
import io.escrowmq.spi.protocol.positions.StoreIdentity;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The offset and lookup services of one broker name. A lookup by position finds a message under any
 * broker name. A lookup by key or id finds a message only under the name that has its queue,
 * because tools query every name and would otherwise show duplicates.
 */
record NamedOffsets(BrokerServices broker, QueueNumberMapping queueNumberMapping)
    implements OffsetServices {

  @Override
  public OptionalLong committed(String consumerGroup, QueueId queue, boolean zeroIfYoung) {
    return broker
        .offsets()
        .committed(consumerGroup, queueNumberMapping.toInternal(queue), zeroIfYoung);
  }

  @Override
  public void commitProgress(String consumerGroup, QueueId queue, long offset) {
    broker.offsets().commitProgress(consumerGroup, queueNumberMapping.toInternal(queue), offset);
  }

  @Override
  public void commit(String consumerGroup, QueueId queue, long offset) {
    broker.offsets().commit(consumerGroup, queueNumberMapping.toInternal(queue), offset);
  }

  @Override
  public void commit(String consumerGroup, QueueId queue, long offset, String clientId) {
    broker.offsets().commit(consumerGroup, queueNumberMapping.toInternal(queue), offset, clientId);
  }

  @Override
  public QueueBounds bounds(QueueId queue) {
    return broker.offsets().bounds(queueNumberMapping.toInternal(queue));
  }

  @Override
  public long offsetAt(QueueId queue, long timeMs, boolean upper) {
    return broker.offsets().offsetAt(queueNumberMapping.toInternal(queue), timeMs, upper);
  }

  @Override
  public List<Message> look(QueueId queue, long fromOffset, int limit) {
    return queueNumberMapping.toExternal(
        broker.offsets().look(queueNumberMapping.toInternal(queue), fromOffset, limit));
  }

  @Override
  public HeaderReader headers() {
    return (queue, fromOffset, limit) ->
        queueNumberMapping.toExternal(
            broker
                .offsets()
                .headers()
                .look(queueNumberMapping.toInternal(queue), fromOffset, limit));
  }

  @Override
  public Optional<Message> at(long position) {
    return broker.offsets().at(position).map(this::withExternalQueue);
  }

  @Override
  public MessageIndex.Answer find(MessageIndex.Query query) {
    List<Message> mine = new ArrayList<>();
    Optional<Bytes> continuation = query.continuation();
    do {
      MessageIndex.Answer page = broker.offsets().find(rest(query, mine.size(), continuation));
      page.messages().stream()
          .filter(message -> queueNumberMapping.has(message.queueId()))
          .map(queueNumberMapping::toExternal)
          .forEach(mine::add);
      continuation = page.continuation();
    } while (continuation.isPresent() && mine.size() < query.limit());
    return new MessageIndex.Answer(mine, continuation);
  }

  @Override
  public Duration oldestDeliverableAge(String consumerGroup, Set<String> topics) {
    return broker.offsets().oldestDeliverableAge(consumerGroup, topics);
  }

  @Override
  public CheckpointResponse checkpoint(CheckpointRequest request) {
    return broker.offsets().checkpoint(request);
  }

  @Override
  public VerificationServices verification() {
    return broker.offsets().verification();
  }

  private static MessageIndex.Query rest(
      MessageIndex.Query query, int found, Optional<Bytes> continuation) {
    return new MessageIndex.Query(
        query.topic(),
        query.field(),
        query.value(),
        query.fromMs(),
        query.toMs(),
        query.limit() - found,
        continuation);
  }

  /**
   * Gives a message the queue number that it has under the broker name that owns its queue, for
   * display.
   */
  private Message withExternalQueue(Message message) {
    if (queueNumberMapping.has(message.queueId())) {
      return queueNumberMapping.toExternal(message);
    }
    return message.withQueue(message.queue() / queueNumberMapping.count());
  }

  @Override
  public PositionServices positions() {
    PositionServices positions = broker.offsets().positions();
    return new PositionServices() {
      @Override
      public StoreIdentity identity() {
        return positions.identity();
      }

      @Override
      public String incarnation() {
        return positions.incarnation();
      }

      @Override
      public OptionalLong correction(ConsumerPosition position) {
        return positions.correction(
            new ConsumerPosition(
                position.reader(),
                position.consumerGroup(),
                queueNumberMapping.toInternal(position.queue()),
                position.offset(),
                position.incarnation(),
                position.sentBackUntil()));
      }
    };
  }
}
