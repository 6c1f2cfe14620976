package io.escrowmq.rehearsal.load;

import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Sends transactional messages, with the ledger as the local database. A fifth roll back, and a
 * seventh of all decisions are left to a check-back.
 */
final class TransactionSender implements MessageSender, TransactionListener {
  private final TransactionMQProducer producer;
  private final String topic;
  private final MessageLedger ledger;

  TransactionSender(TransactionMQProducer producer, String topic, MessageLedger ledger) {
    this.producer = producer;
    this.topic = topic;
    this.ledger = ledger;
    producer.setTransactionListener(this);
  }

  @Override
  public void sendNext() throws MQClientException {
    int number = ledger.register("", 0);
    try {
      producer.sendMessageInTransaction(MessageSender.message(topic, number), number);
    } finally {
      // After a failed send, the broker may hold the half message, but no local transaction runs.
      ledger.decide(number, MessageLedger.Outcome.ROLLED_BACK);
    }
  }

  @Override
  public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
    int number = MessageSender.numberOf(message);
    ledger.decide(
        number,
        number % 5 == 0 ? MessageLedger.Outcome.ROLLED_BACK : MessageLedger.Outcome.COMMITTED);
    return number % 7 == 0 ? LocalTransactionState.UNKNOW : state(number);
  }

  @Override
  public LocalTransactionState checkLocalTransaction(MessageExt message) {
    return state(MessageSender.numberOf(message));
  }

  private LocalTransactionState state(int number) {
    return switch (ledger.outcome(number)) {
      case COMMITTED, LOST_WITH_STORE -> LocalTransactionState.COMMIT_MESSAGE;
      case ROLLED_BACK -> LocalTransactionState.ROLLBACK_MESSAGE;
      case UNKNOWN -> LocalTransactionState.UNKNOW;
    };
  }
}
