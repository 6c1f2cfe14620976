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
 * Maps the broker's queues to the queues of one name. A name has every {@code count}-th queue of a topic, starting at {@code index} and renumbered from 0, so existing queues keep their numbers when a topic grows. Messages carry the name's address as their store host, so that clients send them back there.
 */
record Share(int index, int count, Supplier<InetSocketAddress> address) {

  /**
   * The base for numbering another name's queue when a message of that queue has to be shown. No topic has this many queues.
   */
  static final int FOREIGN = 1 << 24;

  /**
   * Returns the broker's number for a queue of this name.
   */
  int inner(int shown) {
    return shown >= FOREIGN ? shown - FOREIGN : shown * count + index;
  }

  QueueId inner(QueueId shown) {
    return new QueueId(shown.topic(), inner(shown.queue()));
  }

  /**
   * Returns this name's number for a queue of the broker.
   */
  int shown(int inner) {
    return inner % count == index ? inner / count : FOREIGN + inner;
  }

  QueueId shown(QueueId inner) {
    return new QueueId(inner.topic(), shown(inner.queue()));
  }

  boolean has(QueueId inner) {
    return inner.queue() % count == index;
  }

  /**
   * Returns how many of a topic's queues belong to this name.
   */
  int of(int queues) {
    return (queues - index + count - 1) / count;
  }

  /**
   * Returns a topic as seen under this name, possibly with no queues.
   */
  TopicConfig shown(TopicConfig topic) {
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
   * Returns the total number of queues that gives this name the requested number. Keeps the current total if it already does.
   */
  int total(int wantedHere, int now) {
    return of(now) == wantedHere ? now : wantedHere * count;
  }

  Message shown(Message message) {
    return message.withPlace(shown(message.queue()), address.get());
  }

  List<Message> shown(List<Message> messages) {
    return messages.stream().map(this::shown).toList();
  }

  List<QueueId> inner(Collection<QueueId> shown) {
    return shown.stream().map(this::inner).toList();
  }

  Set<QueueId> shown(Set<QueueId> inner) {
    return inner.stream().filter(this::has).map(this::shown).collect(Collectors.toSet());
  }

  /**
   * Returns the entries for this name's queues, with translated queue numbers.
   */
  <T> Map<QueueId, T> shown(Map<QueueId, T> inner) {
    Map<QueueId, T> mine = new LinkedHashMap<>();
    inner.forEach((queue, value) -> {
      if (has(queue)) {
        mine.put(shown(queue), value);
      }
    });
    return mine;
  }

  /**
   * Translates each inner map to this name's queues.
   */
  <T> Map<String, Map<QueueId, T>> shownByName(Map<String, Map<QueueId, T>> inner) {
    Map<String, Map<QueueId, T>> mine = new TreeMap<>();
    inner.forEach((name, table) -> mine.put(name, shown(table)));
    return mine;
  }
}
