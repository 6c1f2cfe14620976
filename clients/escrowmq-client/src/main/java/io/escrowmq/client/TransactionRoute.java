package io.escrowmq.client;

import java.util.List;
import java.util.function.Function;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.topic.TopicValidator;

/**
 * Selects the broker that holds a transaction and the queues for its messages.
 *
 * @param broker the broker name
 * @param topic a topic on that broker, whose route provides the broker's address
 */
record TransactionRoute(String broker, String topic) {

  /**
   * Selects the broker based on the transaction's first message.
   *
   * @param key the transaction key; a transaction that is reopened with the same key after a crash
   *     goes to the same broker, which still has its state
   * @param queues returns the queues of a topic on all brokers
   */
  static TransactionRoute of(String key, Message first, Function<String, List<MessageQueue>> queues)
      throws EscrowException {
    String routed = first.getTopic();
    List<MessageQueue> candidates = queues.apply(routed);
    if (candidates.isEmpty()) {
      // The topic has no route, but may be created when the message arrives. Choose among the
      // brokers that auto-create topics.
      routed = TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC;
      candidates = queues.apply(routed);
    }
    if (candidates.isEmpty()) {
      throw new EscrowException(
          EscrowException.Kind.OTHER_BROKER,
          ("no route found for topic %s: check that a server is running and that the name"
                  + " server address is correct; if topics are not auto-created, create the topic")
              .formatted(first.getTopic()));
    }
    String orderingKey = first.getProperty(MessageConst.PROPERTY_SHARDING_KEY);
    if (orderingKey != null) {
      return new TransactionRoute(queueForKey(candidates, orderingKey).getBrokerName(), routed);
    }
    List<String> brokers =
        candidates.stream().map(MessageQueue::getBrokerName).distinct().sorted().toList();
    return new TransactionRoute(brokers.get(Math.floorMod(key.hashCode(), brokers.size())), routed);
  }

  /** Returns the queue number for a message, or -1 to let the server choose. */
  int queue(Message message, List<MessageQueue> queues) throws EscrowException {
    if (queues.isEmpty()) {
      return -1;
    }
    String orderingKey = message.getProperty(MessageConst.PROPERTY_SHARDING_KEY);
    if (orderingKey != null) {
      MessageQueue queue = queueForKey(queues, orderingKey);
      if (!queue.getBrokerName().equals(broker)) {
        throw new EscrowException(
            EscrowException.Kind.OTHER_BROKER,
            ("the ordering key %s of topic %s belongs to broker %s, but the transaction is"
                    + " on %s: send this message first, or use a transaction per broker")
                .formatted(orderingKey, message.getTopic(), queue.getBrokerName(), broker));
      }
      return queue.getQueueId();
    }
    if (queues.stream().noneMatch(queue -> queue.getBrokerName().equals(broker))) {
      throw new EscrowException(
          EscrowException.Kind.OTHER_BROKER,
          ("topic %s has no queue on broker %s, which holds the transaction: create queues"
                  + " there, or use a transaction per broker")
              .formatted(message.getTopic(), broker));
    }
    return -1;
  }

  /** Selects the same queue as official producers do with {@code SelectMessageQueueByHash}. */
  private static MessageQueue queueForKey(List<MessageQueue> queues, String orderingKey) {
    return queues.get(Math.abs(orderingKey.hashCode() % queues.size()));
  }
}
