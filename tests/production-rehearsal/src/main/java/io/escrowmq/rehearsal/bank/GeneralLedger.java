package io.escrowmq.rehearsal.bank;

import io.escrowmq.spring.EscrowListener;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.jdbc.core.simple.JdbcClient;

/** The third service, which books the standing orders that the credit bank forwards. */
@EnableAutoConfiguration
public class GeneralLedger {
  private final JdbcClient database;

  GeneralLedger(JdbcClient database) {
    this.database = database;
  }

  @EscrowListener(topic = "ledger-entries", group = "general-ledger", ordered = true)
  void book(StandingOrder order) {
    order.book(database);
  }

  public static void main(String[] arguments) {
    new SpringApplicationBuilder(GeneralLedger.class)
        .properties("spring.application.name=general-ledger")
        .run(arguments);
  }
}
