package io.escrowmq.samples.rocketmqspringbank.debit;

import io.escrowmq.samples.rocketmqspringbank.Transfer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.TransactionSendResult;
import org.apache.rocketmq.spring.core.RocketMQTemplate;
import org.apache.rocketmq.spring.support.RocketMQHeaders;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.stereotype.Service;

/** Sends money to the other bank. {@link PaymentTransactions} debits the account. */
@Service
public class Payments {

  private final RocketMQTemplate messages;

  Payments(RocketMQTemplate messages) {
    this.messages = messages;
  }

  /** Returns when the account is debited. */
  public void pay(Transfer transfer) {
    TransactionSendResult result =
        messages.sendMessageInTransaction(
            "transfers",
            MessageBuilder.withPayload(transfer)
                .setHeader(RocketMQHeaders.KEYS, transfer.id())
                .build(),
            transfer);
    if (result.getLocalTransactionState() != LocalTransactionState.COMMIT_MESSAGE) {
      throw new IllegalStateException("no money was taken for " + transfer.id());
    }
  }
}
