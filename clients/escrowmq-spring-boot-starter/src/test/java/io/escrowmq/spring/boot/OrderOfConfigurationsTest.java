package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** The starter leaves other configurations in their order, which some rely on without saying so. */
class OrderOfConfigurationsTest {

  /** As R2DBC's connections. */
  record Connections() {}

  /** As R2DBC's transaction manager. */
  record Transactions() {}

  /** In its place by name alone. */
  @AutoConfiguration
  static class DatabaseConfiguration {
    @Bean
    Connections connections() {
      return new Connections();
    }
  }

  /** Wants the one before, and says only what it comes before itself. */
  @AutoConfiguration(before = TransactionAutoConfiguration.class)
  static class TransactionsConfiguration {
    @Bean
    @ConditionalOnBean(Connections.class)
    Transactions transactions() {
      return new Transactions();
    }
  }

  @Test
  void aReactiveTransactionManagerFindsItsDatabase() {
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscrowAutoConfiguration.class,
                TransactionAutoConfiguration.class,
                DatabaseConfiguration.class,
                TransactionsConfiguration.class))
        .run(context -> assertThat(context).hasSingleBean(Transactions.class));
  }
}
