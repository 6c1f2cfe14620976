package io.escrowmq.samples.rocketmqspringbank.credit;

import io.escrowmq.samples.rocketmqspringbank.Transfer;
import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Credits incoming transfers to accounts. */
@Component
@RocketMQMessageListener(topic = "transfers", consumerGroup = "credit-bank")
public class Arrivals implements RocketMQListener<Transfer> {

  private final JdbcClient database;

  Arrivals(JdbcClient database) {
    this.database = database;
  }

  /**
   * A message may be redelivered. The table's primary key prevents two concurrent deliveries from
   * both crediting.
   */
  @Override
  @Transactional
  public void onMessage(Transfer transfer) {
    boolean known =
        database
            .sql("select exists (select 1 from transfer where id = ?)")
            .param(transfer.id())
            .query(Boolean.class)
            .single();
    if (known) {
      return;
    }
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
