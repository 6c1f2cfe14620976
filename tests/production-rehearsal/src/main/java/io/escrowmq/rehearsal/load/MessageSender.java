package io.escrowmq.rehearsal.load;

import java.util.concurrent.ThreadLocalRandom;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.exception.RemotingException;

/**
 * Sends one kind of message with the official client. A message's key is its number in the ledger.
 */
interface MessageSender {
  int BODY_BYTES = 1024;
  int ORDERING_KEYS = 12;

  /** Sends the next message, and records its outcome in the ledger if the outcome is known. */
  void sendNext()
      throws MQClientException, MQBrokerException, RemotingException, InterruptedException;

  /** Creates the sender of a topic. */
  interface Factory {
    MessageSender create(TransactionMQProducer producer, String topic, MessageLedger ledger);
  }

  static MessageSender ordered(DefaultMQProducer producer, String topic, MessageLedger ledger) {
    return () -> {
      int key = ThreadLocalRandom.current().nextInt(ORDERING_KEYS);
      int number = ledger.register("card-" + key, 0);
      Message message = message(topic, number);
      message.putUserProperty("__SHARDINGKEY", "card-" + key);
      record(
          producer.send(message, (queues, _, _) -> queues.get(key % queues.size()), key),
          number,
          ledger);
    };
  }

  static MessageSender delayed(DefaultMQProducer producer, String topic, MessageLedger ledger) {
    return () -> {
      long dueMs = System.currentTimeMillis() + ThreadLocalRandom.current().nextLong(1000, 5000);
      int number = ledger.register("", dueMs);
      Message message = message(topic, number);
      message.setDeliverTimeMs(dueMs);
      record(producer.send(message), number, ledger);
    };
  }

  private static void record(SendResult result, int number, MessageLedger ledger) {
    if (result.getSendStatus() == SendStatus.SEND_OK) {
      ledger.decide(number, MessageLedger.Outcome.COMMITTED);
    }
  }

  static Message message(String topic, int number) {
    byte[] body = new byte[BODY_BYTES];
    ThreadLocalRandom.current().nextBytes(body);
    return new Message(topic, "", String.valueOf(number), body);
  }

  static int numberOf(Message message) {
    return Integer.parseInt(message.getKeys());
  }
}
