package io.escrowmq.rehearsal.bank;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.samples.springbank.Transfer;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Undo;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The debit bank's part of the saga {@code payment}: the definition, the first step and the
 * outcome.
 */
public class DebitSteps {
  private final JdbcClient database;

  DebitSteps(JdbcClient database) {
    this.database = database;
  }

  @Bean
  static Saga<Transfer> payment() {
    return Saga.of("payment", Transfer.class)
        .step("payment-debit", transfer -> transfer)
        .pivot("payment-credit", transfer -> transfer);
  }

  @SagaStep("payment-debit")
  void debit(Transfer transfer) {
    add(transfer.from(), -transfer.cents());
    SagaEvent.DEBITED.record(database, transfer.id());
  }

  @Undo("payment-debit")
  void refund(Transfer transfer) {
    add(transfer.from(), transfer.cents());
    SagaEvent.REFUNDED.record(database, transfer.id());
  }

  @EscrowListener(topic = "payment-ended", group = "payment-ended")
  void ended(SagaEnd end) {
    (end.complete() ? SagaEvent.COMPLETED : SagaEvent.UNDONE).record(database, end.key());
  }

  private void add(String owner, long cents) {
    database
        .sql("update account set cents = cents + ? where owner = ?")
        .params(cents, owner)
        .update();
  }
}
