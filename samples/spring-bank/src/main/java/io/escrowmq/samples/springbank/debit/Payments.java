package io.escrowmq.samples.springbank.debit;

import io.escrowmq.samples.springbank.Transfer;
import io.escrowmq.spring.EscrowTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Debits accounts and sends the money to the other bank. */
@Service
public class Payments {

  private final JdbcClient database;
  private final EscrowTemplate messages;

  Payments(JdbcClient database, EscrowTemplate messages) {
    this.database = database;
    this.messages = messages;
  }

  /** The account is debited if and only if the message is sent. */
  @Transactional
  public void pay(Transfer transfer) {
    database
        .sql("update account set cents = cents - ? where owner = ?")
        .params(transfer.cents(), transfer.from())
        .update();
    database
        .sql("insert into transfer (id, owner, cents) values (?, ?, ?)")
        .params(transfer.id(), transfer.from(), transfer.cents())
        .update();
    messages.send("transfers", transfer);
  }
}
