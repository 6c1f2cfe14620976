package io.escrowmq.crash;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * Reads all queues of some topics from the start, and records the message at each offset. Not
 * thread-safe.
 */
@SuppressWarnings("deprecation") // Only the deprecated pull consumer leaves offsets to the caller.
final class VisibleLog implements AutoCloseable {

  private final DefaultMQPullConsumer consumer;
  private final Map<String, List<Seen>> queues = new TreeMap<>();
  private final List<String> violations = new ArrayList<>();
  private long batched;

  /** A visible message. */
  record Seen(String key, String id, int bodyHash, long bornMs, long storedMs) {}

  VisibleLog(String nameServer, String name) throws MQClientException {
    consumer = new DefaultMQPullConsumer("crash-reader-" + name);
    consumer.setNamesrvAddr(nameServer);
    consumer.setInstanceName(name + "-" + System.nanoTime());
    consumer.setPollNameServerInterval(1000);
    // The consumer refreshes the routes of registered topics only.
    consumer.setRegisterTopics(Set.of(MixedLoad.PLAIN, MixedLoad.DELAYED, MixedLoad.TRANSACTIONAL));
    CallTimeouts.lengthen(consumer);
    consumer.start();
  }

  /** Reads the topic's new messages, and returns their number. */
  int readMore(String topic) throws Exception {
    int count = 0;
    Set<MessageQueue> found = consumer.fetchSubscribeMessageQueues(topic);
    for (MessageQueue queue : found) {
      List<Seen> seen = queues.computeIfAbsent(name(queue), ignored -> new ArrayList<>());
      PullResult result = consumer.pull(queue, "*", seen.size(), 256);
      while (result.getPullStatus() == PullStatus.FOUND) {
        for (MessageExt message : result.getMsgFoundList()) {
          add(queue, seen, message);
          count++;
        }
        result = consumer.pull(queue, "*", seen.size(), 256);
      }
    }
    return count;
  }

  private static String name(MessageQueue queue) {
    return new Ledger.Address(queue.getTopic(), queue.getBrokerName(), queue.getQueueId(), 0)
        .queueName();
  }

  private void add(MessageQueue queue, List<Seen> seen, MessageExt message) {
    if (message.getQueueOffset() != seen.size()) {
      violations.add(
          "%s: offset %d follows %d".formatted(queue, message.getQueueOffset(), seen.size() - 1));
    }
    if (message.getCommitLogOffset() % Long.BYTES != 0) {
      batched++;
    }
    seen.add(
        new Seen(
            message.getKeys(),
            message.getMsgId(),
            java.util.Arrays.hashCode(message.getBody()),
            message.getBornTimestamp(),
            message.getStoreTimestamp()));
  }

  /** Content by {@code topic/broker/queue}. */
  Map<String, List<Seen>> queues() {
    return queues;
  }

  /** Returns how often each key occurs in all queues. */
  Map<String, Integer> copies() {
    Map<String, Integer> copies = new HashMap<>();
    queues
        .values()
        .forEach(list -> list.forEach(seen -> copies.merge(seen.key(), 1, Integer::sum)));
    return copies;
  }

  /** Returns the address, id and times of each message with the key. */
  List<String> describeCopies(String key) {
    List<String> copies = new ArrayList<>();
    queues.forEach((queue, seen) -> {
      for (int offset = 0; offset < seen.size(); offset++) {
        if (seen.get(offset).key().equals(key)) {
          copies.add(queue + "@" + offset + " " + seen.get(offset));
        }
      }
    });
    return copies;
  }

  /**
   * Returns how many messages of a commitlog were certainly in record batches. Records begin at
   * multiples of 8, and the position of a batch's entry is the record's plus the entry's number.
   */
  long batched() {
    return batched;
  }

  List<String> violations() {
    return violations;
  }

  @Override
  public void close() {
    Shutdown.start(consumer::shutdown);
  }
}
