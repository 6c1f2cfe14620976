package io.escrowmq.benchmarks.transfer;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** The README's example: a Spring Boot application with the settings of one side. */
final class StarterTransferService implements TransferService {

  private final BankLedger ledger;
  private final String topic;
  private final ConfigurableApplicationContext application;
  private final EscrowTemplate messages;

  @ImportAutoConfiguration(EscrowAutoConfiguration.class)
  static class BankApplication {}

  record CreditListener(BankLedger ledger) {
    @EscrowListener(
        topic = "${spring.application.name}",
        group = "${spring.application.name}-credit")
    void credit(BankTransfer transfer) {
      ledger.credit(transfer);
    }
  }

  record SharingCreditListener(BankLedger ledger) {
    @EscrowListener(
        topic = "${spring.application.name}",
        group = "${spring.application.name}-credit",
        shareTransaction = true)
    void credit(BankTransfer transfer) {
      ledger.credit(transfer);
    }
  }

  /** Has the threads, the largest batch and the order of {@code kafka-batch}. */
  record BatchCreditListener(BankLedger ledger) {
    @EscrowListener(
        topic = "${spring.application.name}",
        group = "${spring.application.name}-credit",
        batch = 500,
        concurrency = 2)
    void credit(List<BankTransfer> transfers) {
      transfers.stream().sorted(Comparator.comparingInt(BankTransfer::to)).forEach(ledger::credit);
    }
  }

  /**
   * Starts the application.
   *
   * @param name the name of the application and of its topic
   * @param settings further settings, by their full names
   */
  StarterTransferService(
      String name,
      BankLedger ledger,
      String nameServer,
      Class<?> listener,
      Map<String, Object> settings) {
    this.ledger = ledger;
    this.topic = name;
    this.application =
        new SpringApplicationBuilder(BankApplication.class, listener)
            .bannerMode(Banner.Mode.OFF)
            .initializers((GenericApplicationContext context) -> {
              context.registerBean(BankLedger.class, () -> ledger);
              context.registerBean(
                  DataSource.class, () -> Objects.requireNonNull(ledger.sql().getDataSource()));
              context.registerBean(JdbcTransactionManager.class, ledger::manager);
            })
            .properties(
                "spring.application.name=" + name,
                "escrowmq.client.servers=" + nameServer,
                "escrowmq.client.create-tables=always")
            .properties(settings)
            .run();
    this.messages = application.getBean(EscrowTemplate.class);
  }

  @Override
  public void pay(BankTransfer transfer) {
    ledger.debit(transfer, () -> messages.send(topic, transfer));
  }

  @Override
  public void close() {
    application.close();
  }
}
