package io.escrowmq.benchmarks.transfer;

import io.escrowmq.benchmarks.transfer.HandWrittenTables.Delivery;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.spring.setup.EscrowBeans;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.transaction.PlatformTransactionManager;

/** The README's example: a Spring Boot application with the default settings. */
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

  /** Leaves the transaction and the inbox to hand-written code. */
  record PlainCreditListener(HandWrittenTables tables) {
    @EscrowListener(
        topic = "${spring.application.name}",
        group = "${spring.application.name}-credit",
        once = false)
    void credit(BankTransfer transfer, IncomingMessage message) {
      tables.credit(List.of(new Delivery(transfer, message.body())));
    }
  }

  /**
   * Starts the application.
   *
   * @param name the name of the application and of its topic
   * @param beans the listener, and further beans of the application
   * @param settings further settings, by their full names
   */
  StarterTransferService(
      String name,
      BankLedger ledger,
      String nameServer,
      List<Object> beans,
      Map<String, Object> settings) {
    this.ledger = ledger;
    this.topic = name;
    this.application =
        new SpringApplicationBuilder(BankApplication.class)
            // The thread's class loader may be Kafka's, whose optional libraries the starter cannot
            // see.
            .resourceLoader(new DefaultResourceLoader(BankApplication.class.getClassLoader()))
            .bannerMode(Banner.Mode.OFF)
            .initializers((GenericApplicationContext context) -> {
              beans.forEach(bean -> register(context, bean.getClass(), bean));
              context.registerBean(DataSource.class, ledger::pool);
              context.registerBean(
                  PlatformTransactionManager.class,
                  () -> ledger.manager(EscrowBeans.transactions()));
            })
            .properties(
                "spring.application.name=" + name,
                "escrowmq.client.servers=" + nameServer,
                "escrowmq.client.create-tables=always")
            .properties(settings)
            .run();
    this.messages = application.getBean(EscrowTemplate.class);
  }

  private static <T> void register(GenericApplicationContext context, Class<T> type, Object bean) {
    context.registerBean(type, () -> type.cast(bean));
  }

  @Override
  public void pay(BankTransfer transfer) {
    ledger.debit(transfer, () -> send(transfer));
  }

  private void send(BankTransfer transfer) {
    if (topic.endsWith(TransferSides.KEYED_SUFFIX)) {
      messages.to(topic).orderingKey(Integer.toString(transfer.from())).send(transfer);
    } else {
      messages.send(topic, transfer);
    }
  }

  @Override
  public void close() {
    application.close();
  }
}
