package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.sending.NoDatabasePath;
import io.escrowmq.spring.internal.sending.PlainSender;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.internal.template.ReactiveSends;
import io.escrowmq.spring.internal.transactions.ReactiveTransaction;
import io.escrowmq.spring.setup.CoroutineSends;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import kotlin.Unit;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.EmptyCoroutineContext;
import kotlinx.coroutines.BuildersKt;
import kotlinx.coroutines.Dispatchers;
import kotlinx.coroutines.flow.FlowCollector;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionInterceptor;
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
    DefaultOutbox outbox = Drafts.outbox(nobody, new NoDatabasePath(), Drafts.settings("shop"));
    TransactionalOperator transaction = TransactionalOperator.create(new Nothing());
    Mono<Void> sending = Mono.fromRunnable(() -> outbox.sender().send(MESSAGE, false));

    for (Mono<Void> one :
        List.of(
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

  /** Implements a suspending function that Kotlin has compiled, and continues on another thread. */
  private static final class SuspendingService implements FlowCollector<List<Boolean>> {
    @Override
    @Transactional
    public Object emit(List<Boolean> seen, Continuation<? super Unit> caller) {
      return BuildersKt.<Unit>withContext(
          Dispatchers.getIO(),
          (scope, continuation) -> {
            seen.add(ReactiveTransaction.isActive());
            return Unit.INSTANCE;
          },
          caller);
    }
  }

  @Test
  @SuppressWarnings("unchecked")
  void aSuspendingFunctionSeesItsTransactionOnAnotherDispatcher() throws InterruptedException {
    ProxyFactory factory = new ProxyFactory(new SuspendingService());
    factory.addAdvice(
        new TransactionInterceptor(new Nothing(), new AnnotationTransactionAttributeSource()));
    factory.addAdvisor(CoroutineSends.advisor());
    FlowCollector<List<Boolean>> service = (FlowCollector<List<Boolean>>) factory.getProxy();
    List<Boolean> seen = new CopyOnWriteArrayList<>();

    BuildersKt.<Unit>runBlocking(
        EmptyCoroutineContext.INSTANCE, (scope, caller) -> service.emit(seen, caller));

    assertThat(seen).containsExactly(true);
    assertThat(ReactiveTransaction.get()).isNull();
  }
}
