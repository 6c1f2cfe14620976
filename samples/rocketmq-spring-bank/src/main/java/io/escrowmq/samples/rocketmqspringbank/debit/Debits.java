package io.escrowmq.samples.rocketmqspringbank.debit;

import io.escrowmq.samples.rocketmqspringbank.Transfer;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;
import org.springframework.transaction.annotation.Transactional;

/**
 * The local transaction. It is a separate class because Spring starts no transaction for a call
 * within the same class.
 */
@Repository
class Debits {

  private final JdbcClient database;

  Debits(JdbcClient database) {
    this.database = database;
  }

  @Transactional
  public void debit(Transfer transfer) {
    database
        .sql("insert into transfer (id, owner, cents) values (?, ?, ?)")
        .params(transfer.id(), transfer.from(), transfer.cents())
        .update();
    database
        .sql("update account set cents = cents - ? where owner = ?")
        .params(transfer.cents(), transfer.from())
        .update();
  }

  boolean exists(String id) {
    return database
        .sql("select exists (select 1 from transfer where id = ?)")
        .param(id)
        .query(Boolean.class)
        .single();
  }
}
