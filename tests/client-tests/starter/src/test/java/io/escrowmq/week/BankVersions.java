package io.escrowmq.week;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** One application at the beginning and at the end of the week. */
final class BankVersions {

  private BankVersions() {}

  interface Bank {
    void pay(int id, long cents);
  }

  /** The listener is ordered, so its queue locks keep two databases from sharing a message. */
  @EnableAutoConfiguration
  static class Monday implements Bank {
    record Payment(int id, long cents) {}

    private final JdbcTemplate sql;
    private final EscrowTemplate messages;

    Monday(JdbcTemplate sql, EscrowTemplate messages) {
      this.sql = sql;
      this.messages = messages;
    }

    @Override
    @Transactional
    public void pay(int id, long cents) {
      sql.update("insert into debits values (?, ?)", id, cents);
      messages.to("payments").orderingKey("account-" + id).send(new Monday.Payment(id, cents));
    }

    @EscrowListener(topic = "payments", group = "credit-bank", ordered = true)
    public void credit(Monday.Payment payment) {
      sql.update("insert into credits values (?, ?)", payment.id(), payment.cents());
    }
  }

  /** Has renamed the group and a field, and has a second listener. */
  @EnableAutoConfiguration
  static class Friday implements Bank {
    record Payment(int id, @JsonAlias("cents") long amountCents) {}

    private final JdbcTemplate sql;
    private final EscrowTemplate messages;

    Friday(JdbcTemplate sql, EscrowTemplate messages) {
      this.sql = sql;
      this.messages = messages;
    }

    @Override
    @Transactional
    public void pay(int id, long cents) {
      sql.update("insert into debits values (?, ?)", id, cents);
      messages.to("payments").orderingKey("account-" + id).send(new Friday.Payment(id, cents));
    }

    @EscrowListener(
        topic = "payments",
        group = "credits",
        formerGroups = "credit-bank",
        ordered = true)
    public void credit(Friday.Payment payment) {
      sql.update("insert into credits values (?, ?)", payment.id(), payment.amountCents());
    }

    @EscrowListener(topic = "payments", group = "audit")
    public void audit(Friday.Payment payment) {
      sql.update("insert into audits values (?, ?)", payment.id(), payment.amountCents());
    }
  }
}
