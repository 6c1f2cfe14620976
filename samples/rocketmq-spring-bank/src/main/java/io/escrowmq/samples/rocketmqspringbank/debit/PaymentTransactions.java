package io.escrowmq.samples.rocketmqspringbank.debit;

import io.escrowmq.samples.rocketmqspringbank.Transfer;
import org.apache.rocketmq.spring.annotation.RocketMQTransactionListener;
import org.apache.rocketmq.spring.core.RocketMQLocalTransactionListener;
import org.apache.rocketmq.spring.core.RocketMQLocalTransactionState;
import org.apache.rocketmq.spring.support.RocketMQHeaders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.Message;

/** Debits the account between the half message and its decision, and answers check-backs. */
@RocketMQTransactionListener
@SuppressWarnings("rawtypes") // the interface says so
class PaymentTransactions implements RocketMQLocalTransactionListener {

  private static final Logger log = LoggerFactory.getLogger(PaymentTransactions.class);

  private final Debits debits;

  PaymentTransactions(Debits debits) {
    this.debits = debits;
  }

  @Override
  public RocketMQLocalTransactionState executeLocalTransaction(Message message, Object argument) {
    try {
      debits.debit((Transfer) argument);
      return RocketMQLocalTransactionState.COMMIT;
    } catch (RuntimeException e) {
      log.warn("The account was not debited", e);
      return RocketMQLocalTransactionState.ROLLBACK;
    }
  }

  /** Wrong: a debit that is still going on has no row yet, and commits after this answer. */
  @Override
  public RocketMQLocalTransactionState checkLocalTransaction(Message message) {
    String id =
        String.valueOf(message.getHeaders().get(RocketMQHeaders.PREFIX + RocketMQHeaders.KEYS));
    return debits.exists(id)
        ? RocketMQLocalTransactionState.COMMIT
        : RocketMQLocalTransactionState.ROLLBACK;
  }
}
