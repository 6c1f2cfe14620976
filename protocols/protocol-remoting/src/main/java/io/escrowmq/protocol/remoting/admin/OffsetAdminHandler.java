package io.escrowmq.protocol.remoting.admin;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.protocol.remoting.request.QueueIdConverter;
import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueRef;
import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Handles admin requests that reset, clone or inspect the offsets of consumer groups. */
public final class OffsetAdminHandler {
  /** The timestamp value that stands for the end of the queue. */
  private static final long END_OF_QUEUE = -1;

  private final BrokerServices services;
  private final TimeSource time;

  OffsetAdminHandler(BrokerServices services, TimeSource time) {
    this.services = services;
    this.time = time;
  }

  /** Returns the response, or null if this is not an offset request. */
  @Nullable RemotingResponse handle(RequestFields request) {
    return switch (request.code()) {
      case RequestCodes.INVOKE_BROKER_TO_RESET_OFFSET ->
          reset(
              new Reset(
                  request.text("group"),
                  request.text("topic"),
                  request.numberOr("queueId", -1),
                  request.longNumber("timestamp"),
                  request.longOr("offset", -1),
                  request.flag("isForce", false)));
      case RequestCodes.CLONE_GROUP_OFFSET ->
          cloneOffsets(
              request.text("srcGroup"), request.text("destGroup"), request.textOrNull("topic"));
      case RequestCodes.QUERY_CONSUME_TIME_SPAN ->
          timeSpan(request.text("group"), request.text("topic"));
      case RequestCodes.QUERY_CORRECTION_OFFSET ->
          minOffsets(
              request.text("topic"),
              request.text("compareGroup"),
              List.of(request.textOr("filterGroups", "").split(",", -1)));
      default -> null;
    };
  }

  /**
   * The parameters of an offset reset.
   *
   * @param queue the queue to reset, or negative for all queues
   * @param timeMs resets to the first message stored at or after this time; -1 for the end of the
   *     queue
   * @param offset resets to this offset instead; negative to reset by time
   * @param force whether a reset by time may also move the offset forward
   */
  private record Reset(
      String group, String topic, int queue, long timeMs, long offset, boolean force) {}

  /**
   * Resets the group's offsets on this broker and notifies its members, which would otherwise
   * continue from their current positions and overwrite the reset.
   */
  private RemotingResponse reset(Reset reset) {
    requireUpdatePermission(reset.group(), reset.topic());
    Optional<TopicConfig> topic = services.topics().configured(reset.topic());
    if (topic.isEmpty()) {
      return TopicAdminHandler.topicNotFound(reset.topic());
    }
    int queues = topic.get().readQueues();
    if (reset.queue() >= queues) {
      return RemotingResponse.error(
          ResponseCodes.SYSTEM_ERROR,
          "topic %s has no queue %s; it has %s".formatted(reset.topic(), reset.queue(), queues));
    }
    boolean started =
        IntStream.range(0, queues)
            .anyMatch(it ->
                offsets()
                    .committed(reset.group(), new QueueId(reset.topic(), it), false)
                    .isPresent());
    Map<QueueId, Long> target = new LinkedHashMap<>();
    for (int number = 0; number < queues; number++) {
      if (reset.queue() < 0 || reset.queue() == number) {
        QueueId queue = new QueueId(reset.topic(), number);
        target.put(queue, offsetFor(reset, queue, started));
      }
    }
    groups().progress().move(reset.group(), target);
    groups().progress().announce(reset.group(), reset.topic(), target);
    return RemotingResponse.json(offsetTable(Map.of(services.identity().name(), target)));
  }

  /**
   * Checks all permissions before the first offset is changed, so that the operation is not denied
   * halfway.
   */
  private void requireUpdatePermission(String group, @Nullable String topic) {
    services.authority().require(new Need(Resource.group(group), Action.UPDATE));
    if (topic != null) {
      services.authority().require(new Need(Resource.topic(topic), Action.UPDATE));
    }
  }

  private long offsetFor(Reset reset, QueueId queue, boolean started) {
    QueueBounds bounds = offsets().bounds(queue);
    if (reset.offset() >= 0) {
      return Math.clamp(reset.offset(), bounds.min(), bounds.max());
    }
    long requested =
        reset.timeMs() == END_OF_QUEUE
            ? bounds.max()
            : offsets().offsetAt(queue, Math.max(0, reset.timeMs()), false);
    // Unless forced, offsets only move backward, so that no message is skipped by mistake.
    return reset.force() || !started
        ? requested
        : Math.min(
            requested, offsets().committed(reset.group(), queue, false).orElse(bounds.min()));
  }

  /** Converts offsets by broker and queue to the table that clients and admin tools expect. */
  public static Object offsetTable(Map<String, Map<QueueId, Long>> byBroker) {
    Map<Object, Long> table = new LinkedHashMap<>();
    byBroker.forEach((broker, offsets) ->
        offsets.forEach((queue, offset) ->
            table.put(new QueueRef(queue.topic(), broker, queue.queue()).json(), offset)));
    return object("offsetTable", table);
  }

  private RemotingResponse cloneOffsets(String from, String to, @Nullable String topic) {
    requireUpdatePermission(to, topic);
    if (!groups().consumers(to).isEmpty()) {
      return RemotingResponse.error(
          ResponseCodes.SYSTEM_ERROR,
          "group "
              + to
              + " has members online, which would overwrite the offsets; stop them first");
    }
    Map<QueueId, Long> copied = new LinkedHashMap<>(groups().progress().of(from));
    copied.keySet().removeIf(queue -> topic != null && !queue.topic().equals(topic));
    groups().progress().move(to, copied);
    return RemotingResponse.success();
  }

  /**
   * Returns the minimum offset across all groups for each queue of a topic.
   *
   * @param compared if this group is behind the minimum in a queue, the result for that queue is
   *     {@code Long.MAX_VALUE}
   * @param excluded the groups to exclude
   */
  private RemotingResponse minOffsets(String topic, String compared, List<String> excluded) {
    Map<Integer, Long> minimum = new TreeMap<>();
    groups()
        .progress()
        .ofTopic(topic)
        .forEach((group, offsets) -> {
          if (!excluded.contains(group)) {
            ofTopic(offsets, topic).forEach((queue, at) -> minimum.merge(queue, at, Math::min));
          }
        });
    ofTopic(groups().progress().of(compared), topic)
        .forEach((queue, at) ->
            minimum.computeIfPresent(queue, (_, others) -> others > at ? Long.MAX_VALUE : others));
    Object offsets =
        object(minimum.entrySet().stream(), it -> it.getKey().toString(), Map.Entry::getValue);
    return RemotingResponse.json(object("correctionOffsets", offsets));
  }

  /**
   * Returns the offsets for one topic by queue number, omitting offsets below the queue's minimum
   * offset.
   */
  private Map<Integer, Long> ofTopic(Map<QueueId, Long> offsets, String topic) {
    Map<Integer, Long> found = new TreeMap<>();
    offsets.forEach((queue, offset) -> {
      if (queue.topic().equals(topic) && offset >= offsets().bounds(queue).min()) {
        found.put(queue.queue(), offset);
      }
    });
    return found;
  }

  /**
   * Returns, for each queue, the store times of the oldest, newest and last consumed message, and
   * the age of the group's next unconsumed message.
   */
  private RemotingResponse timeSpan(String group, String topic) {
    Optional<TopicConfig> config = services.topics().configured(topic);
    if (config.isEmpty()) {
      return TopicAdminHandler.topicNotFound(topic);
    }
    List<Object> spans = new ArrayList<>();
    for (int number = 0; number < config.get().readQueues(); number++) {
      spans.add(timeSpan(group, new QueueId(topic, number)));
    }
    return RemotingResponse.json(object("consumeTimeSpanSet", spans));
  }

  private Object timeSpan(String group, QueueId queue) {
    QueueBounds bounds = offsets().bounds(queue);
    long at = offsets().committed(group, queue, false).orElse(bounds.min());
    long oldestMs = storeTimeMs(queue, bounds.min());
    long nextMs = storeTimeMs(queue, at);
    long lastMs = at > bounds.min() ? storeTimeMs(queue, at - 1) : oldestMs;
    long delayMs = at < bounds.max() && nextMs > 0 ? time.nowMs() - nextMs : 0;
    return object(
        "consumeTimeStamp", lastMs,
        "delayTime", delayMs,
        "maxTimeStamp", storeTimeMs(queue, bounds.max() - 1),
        "messageQueue", QueueIdConverter.json(services, queue),
        "minTimeStamp", oldestMs);
  }

  private long storeTimeMs(QueueId queue, long offset) {
    return TopicAdminHandler.storeTimeMs(services, queue, offset);
  }

  private OffsetServices offsets() {
    return services.offsets();
  }

  private GroupDirectory groups() {
    return services.operations().groups();
  }
}
