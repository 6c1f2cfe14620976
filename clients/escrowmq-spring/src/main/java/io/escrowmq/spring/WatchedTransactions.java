package io.escrowmq.spring;

import io.escrowmq.spring.internal.transactions.CommitVerifyingInvoker;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.PoolConsumer;
import io.escrowmq.spring.internal.transactions.SilentRollbackDetector;
import io.escrowmq.spring.internal.transactions.TransactionManagerSelector;
import io.escrowmq.spring.internal.transactions.WatchedConnection;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.NativeDetector;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Registers listeners with the application's transaction managers, which report when a transaction
 * begins and commits. With these reports, a send can verify that its transaction belongs to the
 * right database, and a message that is sent during the commit can still join the transaction. The
 * starter declares this bean; an application without Spring Boot declares it in a static
 * {@code @Bean} method.
 */
public final class WatchedTransactions implements BeanPostProcessor {

  private static final String JTA = "org.springframework.transaction.jta.JtaTransactionManager";

  private final boolean savesRoundTrips;

  /** Creates the post-processor for all transaction managers of an application. */
  public WatchedTransactions() {
    this(false);
  }

  private WatchedTransactions(boolean savesRoundTrips) {
    this.savesRoundTrips = savesRoundTrips;
  }

  /**
   * Returns a post-processor that also watches the connections of JDBC transactions, so that outbox
   * and inbox rows can share the round trip of the commit. A database's refusal of a row then fails
   * a later statement or the commit, instead of the send. See "Round trips" in
   * docs/reference/spring.md.
   */
  public static WatchedTransactions savingRoundTrips() {
    // A native image would need hints for the proxies and for the driver's accessors.
    return new WatchedTransactions(!NativeDetector.inNativeImage());
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof ConfigurableTransactionManager manager
        && bean instanceof PlatformTransactionManager platform) {
      // Copy the list of listeners, because it may be unmodifiable.
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      listeners.add(
          new ManagerListener(
              isGlobal(bean.getClass()) ? platform : null,
              hasPlainCommit(manager),
              savesRoundTrips && isJdbc(manager) ? (DataSourceTransactionManager) manager : null,
              // A JPA manager finds its data source during its initialization.
              SingletonSupplier.of(() -> TransactionManagerSelector.dataSourceOf(platform))));
      manager.setTransactionExecutionListeners(listeners);
    }
    return bean;
  }

  /** A subclass may begin or commit in its own way. */
  private static boolean isJdbc(ConfigurableTransactionManager manager) {
    return manager.getClass() == JdbcTransactionManager.class
        || manager.getClass() == DataSourceTransactionManager.class;
  }

  /** Whether neither the manager nor one of its listeners can run a statement before a commit. */
  private static boolean hasPlainCommit(ConfigurableTransactionManager manager) {
    return isJdbc(manager)
        && manager.getTransactionExecutionListeners().stream()
            .map(it ->
                ClassUtils.getMethodIfAvailable(
                    it.getClass(), "beforeCommit", TransactionExecution.class))
            .allMatch(
                it -> it != null && it.getDeclaringClass() == TransactionExecutionListener.class);
  }

  /**
   * Whether the class is a JTA transaction manager. Compares class names, because loading {@code
   * JtaTransactionManager} needs the JTA API, which most applications lack.
   */
  static boolean isGlobal(Class<?> manager) {
    for (Class<?> type = manager; type != null; type = type.getSuperclass()) {
      if (type.getName().equals(JTA)) {
        return true;
      }
    }
    return false;
  }

  /**
   * The listener of one manager, shared by all threads.
   *
   * @param watchable the manager, if its connections are to be watched
   */
  private record ManagerListener(
      @Nullable PlatformTransactionManager jta,
      boolean plainCommit,
      @Nullable DataSourceTransactionManager watchable,
      Supplier<Optional<DataSource>> source)
      implements TransactionExecutionListener {

    /**
     * Records the thread-bound resources that belong to an outer transaction of another manager, so
     * that {@code afterBegin} does not attribute them to the new transaction.
     */
    @Override
    public void beforeBegin(TransactionExecution transaction) {
      if (transaction.isNewTransaction()) {
        PoolConsumer.beforeBegin(transaction, source);
        IdentityHashMap<Object, Boolean> outer = new IdentityHashMap<>();
        TransactionSynchronizationManager.getResourceMap()
            .forEach((key, resource) -> outer.put(resource, isTaken(resource)));
        if (!outer.isEmpty()) {
          TransactionSynchronizationManager.bindResource(this, outer);
        }
      }
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
      if (!transaction.isNewTransaction()) {
        return;
      }
      @SuppressWarnings("unchecked") // bound by beforeBegin
      IdentityHashMap<Object, Boolean> outer =
          (IdentityHashMap<Object, Boolean>)
              TransactionSynchronizationManager.unbindResourceIfPossible(this);
      if (failure != null) {
        PoolConsumer.afterCompletion(transaction);
      } else if (TransactionSynchronizationManager.isSynchronizationActive()) {
        IdentityHashMap<Object, Boolean> before = outer == null ? new IdentityHashMap<>(0) : outer;
        WatchedConnection watched = watch(transaction, before);
        TransactionSynchronizationManager.registerSynchronization(
            new CurrentTransaction(transaction, jta, plainCommit, watched, before));
        if (jta == null) {
          SilentRollbackDetector.onBegin(transaction.isReadOnly());
        }
        CommitVerifyingInvoker.onBegin(transaction.getTransactionName());
      }
    }

    private @Nullable WatchedConnection watch(
        TransactionExecution transaction, IdentityHashMap<Object, Boolean> before) {
      DataSource key = watchable == null ? null : watchable.getDataSource();
      return key == null || transaction.isReadOnly()
          ? null
          : WatchedConnection.install(transaction, key, it -> !before.containsKey(it)).orElse(null);
    }

    /**
     * Notifies the transaction's {@link CurrentTransaction} just before the commit. Spring calls
     * this method after all synchronization callbacks. An exception here causes a rollback, whereas
     * Spring only logs one from {@code beforeCompletion}.
     */
    @Override
    public void beforeCommit(TransactionExecution transaction) {
      if (transaction.isNewTransaction()) {
        CurrentTransaction.find().ifPresent(CurrentTransaction::committing);
      }
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
      CurrentTransaction.release(transaction);
      PoolConsumer.afterCompletion(transaction);
    }

    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
      CurrentTransaction.release(transaction);
      PoolConsumer.afterCompletion(transaction);
    }

    private static boolean isTaken(Object resource) {
      return resource instanceof ResourceHolderSupport holder
          && holder.isSynchronizedWithTransaction();
    }
  }
}
