package io.escrowmq.rehearsal.bank;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;

/** The credit bank's listener for standing orders, which is a receiver and a sender. */
public class OrderForwarder {
  private final JdbcClient database;
  private final EscrowTemplate messages;

  OrderForwarder(JdbcClient database, EscrowTemplate messages) {
    this.database = database;
    this.messages = messages;
  }

  @EscrowListener(topic = "standing-orders", group = "standing-orders", ordered = true)
  void forward(StandingOrder order) {
    order.book(database);
    order.send(messages, "ledger-entries");
  }
}
