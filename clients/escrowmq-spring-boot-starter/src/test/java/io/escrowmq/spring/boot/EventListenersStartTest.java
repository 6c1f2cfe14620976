package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.SetupException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.modulith.events.core.EventPublicationRegistry;
import org.springframework.modulith.events.support.CompletionRegisteringAdvisor;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.event.TransactionalEventListenerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A transactional event listener that sends either joins the transaction, or stops the start. */
final class EventListenersStartTest {

  record Debited(long cents) {}

  interface Notifier {
    void notify(Debited event);
  }

  record SendingNotifier(EscrowTemplate messages) implements Notifier {
    @Override
    public void notify(Debited event) {
      List.of(event).forEach(it -> messages.to("transfers").keys("k" + it.cents()).send(it));
    }
  }

  record OnlySends(Notifier notifier) {
    @TransactionalEventListener
    void on(Debited event) {
      LoggerFactory.getLogger(getClass()).debug("Debited {}", event);
      notifier.notify(new Debited(Math.abs(event.cents())));
    }
  }

  record AlsoWrites(Notifier notifier, DataSource source) {
    @TransactionalEventListener
    void on(Debited event) {
      new JdbcTemplate(source).execute("select 1");
      notifier.notify(event);
    }
  }

  record AlsoCaches(Notifier notifier) {
    private static final Map<Long, Debited> CACHE = new HashMap<>();

    @TransactionalEventListener
    void on(Debited event) {
      CACHE.put(event.cents(), event);
      notifier.notify(CACHE.get(event.cents()));
    }
  }

  record InItsOwnTransaction(Notifier notifier) {
    @TransactionalEventListener
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    void on(Debited event) {
      notifier.notify(event);
    }
  }

  record OnAnotherThread(Notifier notifier) {
    @TransactionalEventListener
    void on(Debited event) {
      Thread.startVirtualThread(() -> notifier.notify(event));
    }
  }

  record AfterAnyEnd(Notifier notifier) {
    @TransactionalEventListener(phase = TransactionPhase.AFTER_COMPLETION)
    void on(Debited event) {
      notifier.notify(event);
    }
  }

  /** Has a sender, but its listener does not use it. */
  record OnlyWrites(Notifier notifier, DataSource source) {
    @TransactionalEventListener
    void on(Debited event) {
      new JdbcTemplate(source).execute("select 1");
    }
  }

  private static ApplicationContextRunner application(Class<?> listener) {
    DataSource source =
        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues("escrowmq.client.servers=127.0.0.1:1")
        .withBean(DataSource.class, () -> source)
        .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(source))
        .withBean(TransactionalEventListenerFactory.class)
        .withBean(SendingNotifier.class)
        .withBean(listener);
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        AlsoWrites.class,
        AlsoCaches.class,
        InItsOwnTransaction.class,
        OnAnotherThread.class,
        AfterAnyEnd.class
      })
  void aListenerThatSendsAndHasOtherEffectsStopsTheStart(Class<?> listener) {
    application(listener)
        .run(context ->
            assertThat(context)
                .getFailure()
                .rootCause()
                .isInstanceOf(SetupException.class)
                .hasMessageContaining("a crash would lose the message"));
  }

  @ParameterizedTest
  @ValueSource(classes = {OnlySends.class, OnlyWrites.class})
  void theOtherListenersStart(Class<?> listener) {
    application(listener).run(context -> assertThat(context).hasNotFailed());
  }

  @Test
  void anApplicationThatAllowsSendsWithoutATransactionStarts() {
    application(AlsoWrites.class)
        .withPropertyValues("escrowmq.client.send.without-transaction=direct")
        .run(context -> assertThat(context).hasNotFailed());
  }

  /** Stands for a listener with {@code @Transactional(propagation = REQUIRES_NEW)}. */
  static class Repeatable {
    @TransactionalEventListener
    public void on(Runnable event) {
      event.run();
    }
  }

  @Test
  void aListenerThatModulithRepeatsMaySendInATransactionOfItsOwn() {
    MethodInterceptor ignoring = _ -> null;
    ProxyFactory advised = new ProxyFactory(new Repeatable());
    advised.addAdvisor(
        new CompletionRegisteringAdvisor(
            () -> ProxyFactory.getProxy(EventPublicationRegistry.class, ignoring)));
    application(OnlyWrites.class)
        .run(context -> {
          TransactionTemplate own =
              new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
          own.setPropagationBehavior(Propagation.REQUIRES_NEW.value());
          Notifier notifier = context.getBean(Notifier.class);
          Runnable send = () -> own.executeWithoutResult(_ -> notifier.notify(new Debited(5)));

          afterCommit(own, () -> ((Repeatable) advised.getProxy()).on(send));

          assertThatThrownBy(() -> afterCommit(own, () -> new Repeatable().on(send)))
              .hasMessageContaining("a crash would lose it");
          JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
          assertThat(sql.update("delete from escrow_outbox")).isOne();
        });
  }

  private static void afterCommit(TransactionTemplate transaction, Runnable action) {
    transaction.executeWithoutResult(_ ->
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCommit() {
                action.run();
              }
            }));
  }
}
