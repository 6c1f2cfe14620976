package io.escrowmq.spring.internal.transactions;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.NativeDetector;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Lets the application's transaction managers report their transactions, and puts a {@link
 * WatchedDataSource} below them and below JPA.
 */
public final class WatchedTransactions implements BeanPostProcessor, PriorityOrdered {
  private static final String JTA = "org.springframework.transaction.jta.JtaTransactionManager";
  private static final String JPA =
      "org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean";

  @Override
  public int getOrder() {
    return LOWEST_PRECEDENCE;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof DataSourceTransactionManager jdbc) {
      watch(jdbc.getDataSource(), jdbc::setDataSource);
    } else if (isA(bean, JPA)) {
      EntityManagers.watch(bean);
    }
    if (bean instanceof ConfigurableTransactionManager manager
        && bean instanceof PlatformTransactionManager platform
        && manager.getTransactionExecutionListeners().stream()
            .noneMatch(ManagerListener.class::isInstance)) {
      // Copy the list of listeners, because it may be unmodifiable.
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      listeners.add(
          new ManagerListener(
              isA(bean, JTA) ? platform : null,
              // A JPA manager finds its data source during its initialization.
              SingletonSupplier.of(() -> TransactionManagerSelector.dataSourceOf(platform))));
      manager.setTransactionExecutionListeners(listeners);
    }
    return bean;
  }

  /** A native image can define neither the proxies nor the class of their result sets. */
  private static void watch(@Nullable DataSource source, Consumer<DataSource> replace) {
    if (source != null
        && !(source instanceof WatchedDataSource)
        && !NativeDetector.inNativeImage()) {
      replace.accept(new WatchedDataSource(source));
    }
  }

  /** Compares class names, because most applications lack the APIs of JTA and JPA. */
  private static boolean isA(Object bean, String className) {
    for (Class<?> type = bean.getClass(); type != null; type = type.getSuperclass()) {
      if (type.getName().equals(className)) {
        return true;
      }
    }
    return false;
  }

  /** Loaded only if JPA is present. */
  private static final class EntityManagers {
    static void watch(Object bean) {
      LocalContainerEntityManagerFactoryBean factory =
          (LocalContainerEntityManagerFactoryBean) bean;
      WatchedTransactions.watch(factory.getDataSource(), factory::setDataSource);
    }
  }

  /** The listener of one manager, shared by all threads. */
  private record ManagerListener(
      @Nullable PlatformTransactionManager jta, Supplier<Optional<DataSource>> source)
      implements TransactionExecutionListener {
    private static final Logger log = LoggerFactory.getLogger(WatchedTransactions.class);

    /**
     * Records the thread-bound resources that belong to an outer transaction of another manager, so
     * that {@code afterBegin} does not attribute them to the new transaction.
     */
    @Override
    public void beforeBegin(TransactionExecution transaction) {
      if (transaction.isNewTransaction()) {
        PoolConsumer.beforeBegin(transaction, source);
        Set<Object> taken = Collections.newSetFromMap(new IdentityHashMap<>(0));
        for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
          if (isForeign(resource)) {
            taken.add(resource);
          }
        }
        if (!taken.isEmpty()) {
          TransactionSynchronizationManager.bindResource(this, taken);
        }
      }
    }

    /** A JPA manager does not mark its connection as synchronized. */
    private boolean isForeign(Object resource) {
      return (resource instanceof ResourceHolderSupport holder
              && holder.isSynchronizedWithTransaction())
          || (resource instanceof ConnectionHolder
              && source
                  .get()
                  .map(TransactionSynchronizationManager::getResource)
                  .filter(resource::equals)
                  .isEmpty());
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
      if (!transaction.isNewTransaction()) {
        return;
      }
      Object taken = TransactionSynchronizationManager.unbindResourceIfPossible(this);
      if (failure != null) {
        PoolConsumer.afterCompletion(transaction);
        return;
      }
      OpenTransactions.add(transaction);
      if (TransactionSynchronizationManager.isSynchronizationActive()) {
        CurrentTransaction begun =
            new CurrentTransaction(transaction, jta, taken instanceof Set<?> it ? it : Set.of());
        TransactionSynchronizationManager.registerSynchronization(begun);
        CallGuard.obtain(source);
        if (jta == null && !transaction.isReadOnly()) {
          watch(begun);
        }
        CommitVerifyingInvoker.onBegin(transaction.getTransactionName(), begun);
      }
    }

    /** Does not throw, because Spring would leave the transaction open. */
    private static void watch(CurrentTransaction begun) {
      try {
        begun.watch();
      } catch (SQLException | RuntimeException e) { // includes any exception of a JPA provider
        log.debug("The connection of a new transaction is broken", e);
        begun.veto(() -> {
          throw new IllegalStateException("the transaction has begun without a connection", e);
        });
      }
    }

    /** Spring calls this method after all synchronizations, and rolls back if it throws. */
    @Override
    public void beforeCommit(TransactionExecution transaction) {
      CurrentTransaction.of(transaction).ifPresent(it -> it.onEnding(true));
    }

    @Override
    public void beforeRollback(TransactionExecution transaction) {
      CurrentTransaction.of(transaction).ifPresent(it -> it.onEnding(false));
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
      CurrentTransaction.release(transaction);
      OpenTransactions.remove(transaction);
      PoolConsumer.afterCompletion(transaction);
    }

    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
      afterCommit(transaction, failure);
    }
  }
}
