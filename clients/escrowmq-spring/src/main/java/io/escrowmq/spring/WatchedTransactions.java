package io.escrowmq.spring;

import io.escrowmq.spring.internal.transactions.CommitVerifyingInvoker;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.PoolConsumer;
import io.escrowmq.spring.internal.transactions.SilentRollbackDetector;
import io.escrowmq.spring.internal.transactions.TransactionManagerSelector;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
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

  /** Creates the post-processor for all transaction managers of an application. */
  public WatchedTransactions() {}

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
              // A JPA manager finds its data source during its initialization.
              SingletonSupplier.of(() -> TransactionManagerSelector.dataSourceOf(platform))));
      manager.setTransactionExecutionListeners(listeners);
    }
    return bean;
  }

  /** Whether neither the manager nor one of its listeners can run a statement before a commit. */
  private static boolean hasPlainCommit(ConfigurableTransactionManager manager) {
    return (manager.getClass() == JdbcTransactionManager.class
            || manager.getClass() == DataSourceTransactionManager.class)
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

  /** The listener of one manager, shared by all threads. */
  private record ManagerListener(
      @Nullable PlatformTransactionManager jta,
      boolean plainCommit,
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
        TransactionSynchronizationManager.registerSynchronization(
            new CurrentTransaction(
                transaction, jta, plainCommit, outer == null ? new IdentityHashMap<>(0) : outer));
        if (jta == null) {
          SilentRollbackDetector.onBegin(transaction.isReadOnly());
        }
        CommitVerifyingInvoker.onBegin(transaction.getTransactionName());
      }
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
