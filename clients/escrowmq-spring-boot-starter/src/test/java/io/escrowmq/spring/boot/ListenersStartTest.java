package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.escrowmq.spring.internal.messages.PayloadType;
import io.escrowmq.spring.internal.messages.SentPayload;
import io.escrowmq.spring.internal.template.DefaultEscrowTemplate;
import io.escrowmq.spring.setup.EscrowBeans;
import java.util.List;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.messaging.converter.JacksonJsonMessageConverter;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.handler.annotation.support.DefaultMessageHandlerMethodFactory;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

/**
 * Tests which database configurations let an application with listeners start. The application has
 * no server.
 */
class ListenersStartTest {

  private final ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
          .withPropertyValues("escrowmq.client.servers=127.0.0.1:1");

  /** Two data sources, of which neither is primary. */
  @Configuration(proxyBeanMethods = false)
  static class TwoDatabases {
    @Bean
    DataSource one() {
      return new JdbcDataSource();
    }

    @Bean
    DataSource other() {
      return new JdbcDataSource();
    }
  }

  /** A lazy listener without deduplication, on which no other bean depends. */
  @Lazy
  static class Reading {
    @EscrowListener(topic = "orders", group = "reading", once = false)
    void read(String order) {}
  }

  @Test
  void withoutAServerItStartsAndItsHealthSaysWhatIsMissing() {
    application
        .withUserConfiguration(TwoDatabases.class, Reading.class)
        .run(context -> {
          assertThat(context).hasNotFailed();
          assertThat(context.getBean(EscrowListeners.class).problems())
              .singleElement()
              .asString()
              .contains("read", "no server answers", "127.0.0.1:1");
          assertThat(context.getBean(HealthIndicator.class).health().getStatus())
              .isEqualTo(Status.DOWN);
        });
  }

  /** A listener whose effects must happen once. */
  static class Booking {
    @EscrowListener(topic = "orders", group = "booking")
    void book(String order) {}
  }

  @Test
  void healthNamesATableThatIsMissingWhenTheDatabaseReturns() {
    JdbcDataSource bank = new JdbcDataSource();
    bank.setURL("jdbc:h2:mem:unavailable;IFEXISTS=TRUE");

    application
        .withBean(DataSource.class, () -> bank)
        .withUserConfiguration(Booking.class)
        .withPropertyValues("escrowmq.client.create-tables=never")
        .run(context -> {
          bank.setURL("jdbc:h2:mem:without-inbox;DB_CLOSE_DELAY=-1");
          EscrowListeners listeners = context.getBean(EscrowListeners.class);
          assertThat(listeners.problems()).anyMatch(it -> it.contains("escrow_inbox is missing"));
          new ApplicationDatabase(bank).createTables();
          assertThat(listeners.problems()).noneMatch(it -> it.contains("escrow_inbox is missing"));
        });
  }

  @EnableTransactionManagement
  @EscrowListener(topic = "orders", group = "mixed", shareTransaction = true)
  static class MixedIsolation {
    @EscrowHandler(types = "Order")
    @Transactional(isolation = Isolation.SERIALIZABLE)
    void book(String order) {}

    @EscrowHandler(isDefault = true)
    void other(String body) {}
  }

  @Test
  void handlersThatShareATransactionMustDeclareTheSameOne() {
    JdbcDataSource bank = new JdbcDataSource();
    bank.setURL("jdbc:h2:mem:mixed-isolation;DB_CLOSE_DELAY=-1");
    application
        .withBean(DataSource.class, () -> bank)
        .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(bank))
        .withUserConfiguration(MixedIsolation.class)
        .run(context ->
            assertThat(context)
                .getFailure()
                .rootCause()
                .isInstanceOf(SetupException.class)
                .hasMessageContaining("differ in their isolation level"));
  }

  static class Unset {
    @EscrowListener(topic = "${orders.topic}", group = "unset", once = false)
    void read(String order) {}
  }

  @Test
  void aSettingThatIsMissingIsNamed() {
    application
        .withConfiguration(AutoConfigurations.of(PropertyPlaceholderAutoConfiguration.class))
        .withUserConfiguration(Unset.class)
        .run(context ->
            assertThat(context)
                .getFailure()
                .rootCause()
                .isInstanceOf(SetupException.class)
                .hasMessageContainingAll("orders.topic", "${name:default}"));
  }

  static final class Credit {
    public long cents;
  }

  static final class WithoutOneGetter {
    public final String to = "bob";
    private final long cents;

    WithoutOneGetter(long cents) {
      this.cents = cents;
    }

    long cents() {
      return cents;
    }
  }

  @Test
  void anOwnTemplateChecksPayloadsToo() {
    GenericMessage<byte[]> empty = new GenericMessage<>(new byte[] {'{', '}'});
    application
        .withUserConfiguration(OwnTemplate.class)
        .run(context -> {
          PayloadConverter converter = context.getBean(DefaultEscrowTemplate.class).converter();
          assertThatThrownBy(() -> converter.read(empty, PayloadType.of(Credit.class)))
              .hasMessageContaining("[cents] are required");
          assertThatThrownBy(() -> SentPayload.of(new WithoutOneGetter(100), null, converter))
              .hasMessageContaining("does not write the fields [cents]");
        });
  }

  static final class OwnTemplate {
    @Bean
    EscrowTemplate escrowTemplate(Outbox outbox) {
      return EscrowBeans.template(outbox, new JacksonJsonMessageConverter());
    }
  }

  @Test
  void anOwnFactoryIsRefusedUnlessItChecksPayloads() {
    MessageConverter json = new JacksonJsonMessageConverter();

    withFactoryOf(json)
        .run(context ->
            assertThat(context)
                .getFailure()
                .hasStackTraceContaining("EscrowBeans.payloadConverter"));
    withFactoryOf(PayloadConverter.of(List.of(), json))
        .run(context -> assertThat(context).hasNotFailed());
  }

  private ApplicationContextRunner withFactoryOf(MessageConverter converter) {
    DefaultMessageHandlerMethodFactory factory = new DefaultMessageHandlerMethodFactory();
    factory.setMessageConverter(converter);
    return application
        .withUserConfiguration(Reading.class)
        .withBean(DefaultMessageHandlerMethodFactory.class, () -> factory);
  }
}
