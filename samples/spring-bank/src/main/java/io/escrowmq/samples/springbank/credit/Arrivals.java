package io.escrowmq.samples.springbank.credit;

import io.escrowmq.samples.springbank.Transfer;
import io.escrowmq.spring.EscrowListener;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;

/** Credits incoming transfers to accounts. */
@Component
class Arrivals {

  private final JdbcClient database;

  Arrivals(JdbcClient database) {
    this.database = database;
  }

  /** Takes effect once, however often the message is delivered. */
  @EscrowListener(topic = "transfers", group = "credit-bank")
  void credit(Transfer transfer) {
    database
        .sql("insert into transfer (id, owner, cents) values (?, ?, ?)")
        .params(transfer.id(), transfer.to(), transfer.cents())
        .update();
    database
        .sql("update account set cents = cents + ? where owner = ?")
        .params(transfer.cents(), transfer.to())
        .update();
  }
}
