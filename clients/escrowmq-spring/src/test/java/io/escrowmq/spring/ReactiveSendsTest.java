package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Tests that a send within a reactive transaction is rejected, because the message would survive a
 * rollback.
 */
class ReactiveSendsTest {

  private static final MessageDraft MESSAGE = Drafts.of("reactive");

  /** A reactive transaction manager without a database. */
  private static final class Nothing extends AbstractReactiveTransactionManager {

    private static final long serialVersionUID = 1L;

    @Override
    protected Object doGetTransaction(TransactionSynchronizationManager manager) {
      return this;
    }

    @Override
    protected Mono<Void> doBegin(
        TransactionSynchronizationManager manager,
        Object transaction,
        TransactionDefinition definition) {
      return Mono.empty();
    }

    @Override
    protected Mono<Void> doCommit(
        TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
      return Mono.empty();
    }

    @Override
    protected Mono<Void> doRollback(
        TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
      return Mono.empty();
    }
  }

  @BeforeAll
  static void watch() {
    ReactiveSends.refuseWithinTransactions();
  }

  @Test
  void aSendWithinIsRefusedOnWhateverThread() {
    PlainSender nobody = new PlainSender(Drafts.unconnected());
    Outbox outbox = new Outbox(nobody, new NoDatabasePath());
    TransactionalOperator transaction = TransactionalOperator.create(new Nothing());
    Mono<Void> sending = Mono.fromRunnable(() -> outbox.send(MESSAGE));

    for (Mono<Void> one :
        java.util.List.of(
            sending,
            Mono.just(1).flatMap(it -> sending),
            Mono.delay(Duration.ofMillis(1)).then(sending),
            sending.subscribeOn(Schedulers.boundedElastic()))) {
      assertThatThrownBy(() -> transaction.transactional(one).block())
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("reactive transaction");
    }
  }

  @Test
  void whatComesBehindItIsNotWithin() {
    TransactionalOperator transaction = TransactionalOperator.create(new Nothing());

    assertThat(
            transaction
                .transactional(Mono.fromSupplier(ReactiveTransaction::isActive))
                .map(within -> within + " " + ReactiveTransaction.isActive())
                .block())
        .isEqualTo("true false");
  }
}
