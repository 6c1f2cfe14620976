package io.escrowmq.client;

import java.util.List;
import java.util.function.Function;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.topic.TopicValidator;

/**
 * Which broker holds a transaction, and which queues its messages go to.
 *
 * @param broker its name
 * @param topic one that it has, by whose route it is found
 */
record Routing(String broker, String topic) {

  /**
   * By the transaction's first message.
   *
   * @param key of the transaction: the same one, opened again after a crash, comes to the same
   *     broker and finds itself
   * @param queues of each topic, on all brokers
   */
  static Routing of(String key, Message first, Function<String, List<MessageQueue>> queues)
      throws EscrowException {
    String routed = first.getTopic();
    List<MessageQueue> candidates = queues.apply(routed);
    if (candidates.isEmpty()) {
      // The server may create the topic when the message comes: any broker that creates topics.
      routed = TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC;
      candidates = queues.apply(routed);
    }
    if (candidates.isEmpty()) {
      throw new EscrowException(
          EscrowException.Kind.OTHER_BROKER,
          ("no server says where messages of topic %s go: check that one runs, and the name"
                  + " server's address; where sending creates no topics, create it")
              .formatted(first.getTopic()));
    }
    String orderingKey = first.getProperty(MessageConst.PROPERTY_SHARDING_KEY);
    if (orderingKey != null) {
      return new Routing(keyed(candidates, orderingKey).getBrokerName(), routed);
    }
    List<String> brokers =
        candidates.stream().map(MessageQueue::getBrokerName).distinct().sorted().toList();
    return new Routing(brokers.get(Math.floorMod(key.hashCode(), brokers.size())), routed);
  }

  /** The queue's number, or -1 for the server's choice. */
  int queue(Message message, List<MessageQueue> queues) throws EscrowException {
    if (queues.isEmpty()) {
      return -1;
    }
    String orderingKey = message.getProperty(MessageConst.PROPERTY_SHARDING_KEY);
    if (orderingKey != null) {
      MessageQueue queue = keyed(queues, orderingKey);
      if (!queue.getBrokerName().equals(broker)) {
        throw new EscrowException(
            EscrowException.Kind.OTHER_BROKER,
            ("the ordering key %s of topic %s belongs to broker %s, the transaction lives"
                    + " on %s: begin with this message, or use a transaction per broker")
                .formatted(orderingKey, message.getTopic(), queue.getBrokerName(), broker));
      }
      return queue.getQueueId();
    }
    if (queues.stream().noneMatch(queue -> queue.getBrokerName().equals(broker))) {
      throw new EscrowException(
          EscrowException.Kind.OTHER_BROKER,
          ("topic %s has no queue on broker %s, where the transaction lives: give it queues"
                  + " there, or use a transaction per broker")
              .formatted(message.getTopic(), broker));
    }
    return -1;
  }

  /** As official producers choose with {@code SelectMessageQueueByHash}. */
  private static MessageQueue keyed(List<MessageQueue> queues, String orderingKey) {
    return queues.get(Math.abs(orderingKey.hashCode() % queues.size()));
  }
}
