package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.annotation.Bean;

/**
 * Tests that the starter does not change the order of other auto-configurations, some of which
 * depend on an order that they do not declare.
 */
class OrderOfConfigurationsTest {

  /** Stands for R2DBC's connection factory. */
  record Connections() {}

  /** Stands for R2DBC's transaction manager. */
  record Transactions() {}

  /** Declares no order, so it is sorted only by its name. */
  @AutoConfiguration
  static class DatabaseConfiguration {
    @Bean
    Connections connections() {
      return new Connections();
    }
  }

  /**
   * Needs the bean of {@link DatabaseConfiguration}, but does not declare that it runs after that
   * class.
   */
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
