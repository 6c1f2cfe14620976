package io.escrowmq.rehearsal.bank;

import io.escrowmq.saga.Saga;
import io.escrowmq.samples.springbank.Transfer;
import io.escrowmq.samples.springbank.debit.Payments;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.SendInterceptor;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Makes transfers and standing orders, and starts sagas in the debit bank while its branch is open.
 * A tenth of the transactions roll back after the send.
 */
@EnableScheduling
public class CustomerTraffic {
  private final JdbcClient database;
  private final TransactionTemplate transactions;
  private final Payments payments;
  private final EscrowTemplate messages;
  private final Sagas sagas;
  private final Saga<Transfer> payment;

  CustomerTraffic(
      JdbcClient database,
      TransactionTemplate transactions,
      Payments payments,
      EscrowTemplate messages,
      Sagas sagas,
      Saga<Transfer> payment) {
    this.database = database;
    this.transactions = transactions;
    this.payments = payments;
    this.messages = messages;
    this.sagas = sagas;
    this.payment = payment;
  }

  /** Gives each transfer the business key that an export lists. */
  @Bean
  static SendInterceptor transferKeys() {
    return (message, payload) -> {
      if (payload instanceof Transfer transfer) {
        message.keys(transfer.id());
      }
    };
  }

  @Scheduled(fixedDelay = 200)
  void placeStandingOrder() {
    ifOpen(() -> {
      StandingOrder order = StandingOrder.next();
      order.book(database);
      order.send(messages, "standing-orders");
    });
  }

  @Scheduled(fixedDelay = 100)
  void transfer() {
    ifOpen(() -> payments.pay(newTransfer("Anna", "Emma")));
  }

  @Scheduled(fixedDelay = 400)
  void startSaga() {
    boolean valid = ThreadLocalRandom.current().nextInt(3) > 0;
    Transfer transfer = newTransfer("Ben", valid ? "Felix" : "Nobody");
    ifOpen(() -> {
      if (database.sql("select starts_sagas from branch").query(Boolean.class).single()) {
        (valid ? SagaEvent.STARTED : SagaEvent.STARTED_INVALID).record(database, transfer.id());
        sagas.start(payment, transfer.id(), transfer);
      }
    });
  }

  private void ifOpen(Runnable work) {
    transactions.executeWithoutResult(transaction -> {
      if (database.sql("select is_open from branch for update").query(Boolean.class).single()) {
        work.run();
        if (ThreadLocalRandom.current().nextInt(10) == 0) {
          transaction.setRollbackOnly();
        }
      }
    });
  }

  private static Transfer newTransfer(String from, String to) {
    return new Transfer(
        UUID.randomUUID().toString(), from, to, ThreadLocalRandom.current().nextInt(1, 20_00));
  }
}
