package io.escrowmq.rehearsal.bank;

import io.escrowmq.saga.StepRefused;
import io.escrowmq.samples.springbank.Transfer;
import io.escrowmq.spring.SagaStep;
import org.springframework.jdbc.core.simple.JdbcClient;

/** The credit bank's step of the saga {@code payment}. */
public class CreditSteps {
  private final JdbcClient database;

  CreditSteps(JdbcClient database) {
    this.database = database;
  }

  @SagaStep(value = "payment-credit", undo = SagaStep.Undoing.IMPOSSIBLE)
  void credit(Transfer transfer) {
    String credit = "update account set cents = cents + ? where owner = ?";
    if (database.sql(credit).params(transfer.cents(), transfer.to()).update() == 0) {
      throw new StepRefused("no such account");
    }
    SagaEvent.CREDITED.record(database, transfer.id());
  }
}
