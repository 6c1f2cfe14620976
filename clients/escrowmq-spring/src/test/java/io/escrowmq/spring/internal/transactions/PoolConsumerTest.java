package io.escrowmq.spring.internal.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

final class PoolConsumerTest {

  private final CompletableFuture<Boolean> finish = new CompletableFuture<>();
  private final List<FutureTask<?>> tasks = new ArrayList<>();
  private final AtomicInteger running = new AtomicInteger();

  /** Declares a size like HikariCP. */
  public static final class Pool extends DriverManagerDataSource implements AutoCloseable {
    private final int size;

    Pool(int size) {
      super("jdbc:h2:mem:");
      this.size = size;
    }

    public int getMaximumPoolSize() {
      return size;
    }

    @Override
    public void close() {}
  }

  @AfterEach
  void allCallsFinish() throws Exception {
    finish.complete(true);
    for (FutureTask<?> task : tasks) {
      task.get();
    }
  }

  private static TransactionTemplate transactions(DataSource source) {
    JdbcTransactionManager manager = new JdbcTransactionManager(source);
    new WatchedTransactions().postProcessBeforeInitialization(manager, "");
    TransactionTemplate template = new TransactionTemplate(manager);
    template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    return template;
  }

  private boolean block() {
    running.incrementAndGet();
    return finish.join();
  }

  /** Starts all threads of a consumer, and returns when each is blocked or waits for the limit. */
  private void start(PoolConsumer consumer, Callable<?> work) {
    for (int i = 0; i < consumer.concurrency(); i++) {
      FutureTask<?> task = new FutureTask<>(() -> consumer.call(work));
      Thread thread = new Thread(task);
      tasks.add(task);
      thread.start();
      await()
          .pollInterval(Duration.ofMillis(1))
          .atMost(Duration.ofMinutes(1))
          .until(() -> thread.getState() == Thread.State.WAITING);
    }
  }

  private void start(String name, int concurrency, DataSource source) {
    TransactionTemplate template = transactions(source);
    start(new PoolConsumer(name, concurrency, false), () -> template.execute(it -> block()));
  }

  @ParameterizedTest
  @CsvSource({"10,8,8", "10,9,9", "10,10,8", "10,20,8", "2,3,1", "1,3,1"})
  void oneConsumerGetsTheConcurrencyThatThePoolCanServe(int size, int concurrency, int admitted) {
    start("a", concurrency, new Pool(size));
    assertThat(running).hasValue(admitted);
  }

  @Test
  void oneSpareConnectionServesAnIdleConsumerAndTheOtherStaysFree() {
    Pool pool = new Pool(10);
    TransactionTemplate template = transactions(pool);
    start(new PoolConsumer("outside", 9, true), () -> template.execute(it -> block()));
    start(new PoolConsumer("also outside", 1, true), () -> template.execute(it -> block()));
    assertThat(running).hasValue(8);
    start("b", 8, new LazyConnectionDataSourceProxy(pool));
    start("c", 8, pool);
    assertThat(running).hasValue(9);
    assertThat(transactions(pool).<String>execute(it -> "a web request")).isNotEmpty();
  }

  @Test
  void aCallCountsDuringItsCallbacksButNestedTransactionsDoNotWait() {
    TransactionTemplate template = transactions(new Pool(4));
    TransactionSynchronization callback =
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            template.executeWithoutResult(nested -> block());
          }
        };
    start(
        new PoolConsumer("a", 5, false),
        () ->
            template.execute(outer -> {
              TransactionSynchronizationManager.registerSynchronization(callback);
              return template.execute(nested -> true);
            }));
    assertThat(running).hasValue(2);
  }

  @Test
  void aCallDoesNotCountBetweenItsTransactions() {
    TransactionTemplate template = transactions(new Pool(3));
    start(
        new PoolConsumer("a", 5, false),
        () -> {
          template.executeWithoutResult(it -> {});
          template.executeWithoutResult(it -> it.setRollbackOnly());
          return block();
        });
    assertThat(running).hasValue(5);
  }

  @Test
  void eachTargetOfARouterHasItsOwnLimit() {
    Map<Object, Object> pools = Map.of("north", new Pool(4), "south", new Pool(6));
    for (Object tenant : pools.keySet()) {
      AbstractRoutingDataSource router =
          new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
              return tenant;
            }
          };
      router.setTargetDataSources(pools);
      router.afterPropertiesSet();
      start("a", 8, router);
    }
    assertThat(running).hasValue(2 + 4);
  }

  @Test
  void anInterruptEndsTheWait() throws Exception {
    Pool pool = new Pool(2);
    start("a", 1, pool);
    PoolConsumer other = new PoolConsumer("b", 1, false);
    Callable<Boolean> transaction = () -> transactions(pool).execute(it -> true);

    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> other.call(transaction))
        .isInstanceOf(CannotCreateTransactionException.class);
    assertThat(Thread.interrupted()).isTrue();
    finish.complete(true);
    assertThat(other.call(transaction)).isTrue();
  }
}
