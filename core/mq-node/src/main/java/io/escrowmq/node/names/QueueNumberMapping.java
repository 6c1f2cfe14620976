package io.escrowmq.node.names;

import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Translates queue numbers for a broker that clients see under several broker names. Internal
 * numbers are the broker's own; external numbers are those that clients see under the one broker
 * name that this mapping serves. Of {@code count} names, that name has every {@code count}-th queue
 * of a topic, starting at {@code index} and renumbered from 0, so existing queues keep their
 * numbers when a topic grows. Delivered messages carry the name's address as their store host, so
 * that consumers return failed messages to that address.
 */
record QueueNumberMapping(int index, int count, Supplier<InetSocketAddress> address) {

  /**
   * Added to the internal number of a queue that belongs to another broker name, to give that queue
   * an external number. No topic has this many queues.
   */
  static final int FOREIGN_QUEUE_BASE = 1 << 24;

  /** Converts a queue number that clients use into the broker's internal number. */
  int toInternal(int external) {
    return external >= FOREIGN_QUEUE_BASE
        ? external - FOREIGN_QUEUE_BASE
        : external * count + index;
  }

  QueueId toInternal(QueueId external) {
    return new QueueId(external.topic(), toInternal(external.queue()));
  }

  /** Converts an internal queue number into the number that clients see under this broker name. */
  int toExternal(int internal) {
    return internal % count == index ? internal / count : FOREIGN_QUEUE_BASE + internal;
  }

  QueueId toExternal(QueueId internal) {
    return new QueueId(internal.topic(), toExternal(internal.queue()));
  }

  boolean has(QueueId internal) {
    return internal.queue() % count == index;
  }

  /** Returns how many of a topic's queues belong to this broker name. */
  int of(int queues) {
    return (queues - index + count - 1) / count;
  }

  /** Returns a topic as seen under this broker name, possibly with no queues. */
  TopicConfig toExternal(TopicConfig topic) {
    return withQueues(topic, of(topic.readQueues()), of(topic.writeQueues()));
  }

  static TopicConfig withQueues(TopicConfig topic, int readQueues, int writeQueues) {
    return new TopicConfig(
        topic.name(),
        readQueues,
        writeQueues,
        topic.permission(),
        topic.systemFlag(),
        topic.ordered(),
        topic.attributes());
  }

  /**
   * Returns the total number of queues that a topic needs for this broker name to have {@code
   * wantedHere} of them. Returns the current total, {@code now}, if this name already has that
   * many.
   */
  int total(int wantedHere, int now) {
    return of(now) == wantedHere ? now : wantedHere * count;
  }

  Message toExternal(Message message) {
    return message.withPlace(toExternal(message.queue()), address.get());
  }

  List<Message> toExternal(List<Message> messages) {
    return messages.stream().map(this::toExternal).toList();
  }

  List<QueueId> toInternal(Collection<QueueId> external) {
    return external.stream().map(this::toInternal).toList();
  }

  Set<QueueId> toExternal(Set<QueueId> internal) {
    return internal.stream().filter(this::has).map(this::toExternal).collect(Collectors.toSet());
  }

  /** Returns the entries for the queues of this broker name, keyed by their external numbers. */
  <T> Map<QueueId, T> toExternal(Map<QueueId, T> internal) {
    Map<QueueId, T> mine = new LinkedHashMap<>();
    internal.forEach((queue, value) -> {
      if (has(queue)) {
        mine.put(toExternal(queue), value);
      }
    });
    return mine;
  }

  /**
   * Applies {@code toExternal(Map)} to each value, dropping the queues of other broker names. The
   * outer keys are unchanged.
   */
  <T> Map<String, Map<QueueId, T>> toExternalByName(Map<String, Map<QueueId, T>> internal) {
    Map<String, Map<QueueId, T>> mine = new TreeMap<>();
    internal.forEach((name, table) -> mine.put(name, toExternal(table)));
    return mine;
  }
}
