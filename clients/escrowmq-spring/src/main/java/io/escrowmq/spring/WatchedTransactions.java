package io.escrowmq.spring;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Has the application's transaction managers tell when a transaction begins and when it commits. So
 * a message is known to belong to a transaction of the right database, and one that is sent while
 * the transaction commits is still a part of it. The starter declares it; an application without
 * Spring Boot does that by a static {@code @Bean} method.
 */
public final class WatchedTransactions implements BeanPostProcessor {

  private static final String JTA = "org.springframework.transaction.jta.JtaTransactionManager";

  /** For all managers of an application. */
  public WatchedTransactions() {}

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof ConfigurableTransactionManager manager
        && bean instanceof PlatformTransactionManager) {
      // Somebody may have given it a list that cannot grow.
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      listeners.add(new Watch(isGlobal(bean.getClass())));
      manager.setTransactionExecutionListeners(listeners);
    }
    return bean;
  }

  /** By its name: the class needs an interface that most applications lack. */
  static boolean isGlobal(Class<?> manager) {
    for (Class<?> type = manager; type != null; type = type.getSuperclass()) {
      if (type.getName().equals(JTA)) {
        return true;
      }
    }
    return false;
  }

  /** Of one manager, for all threads. */
  private record Watch(boolean global) implements TransactionExecutionListener {

    /** Remembers what belongs to an outer transaction, of another manager. */
    @Override
    public void beforeBegin(TransactionExecution transaction) {
      if (begins(transaction)) {
        Set<Object> outer = bound();
        outer.removeIf(one -> !isTaken(one));
        if (!outer.isEmpty()) {
          TransactionSynchronizationManager.bindResource(this, outer);
        }
      }
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
      if (!begins(transaction)) {
        return;
      }
      Object outer = TransactionSynchronizationManager.unbindResourceIfPossible(this);
      if (failure == null && TransactionSynchronizationManager.isSynchronizationActive()) {
        Set<Object> own = bound();
        if (outer instanceof Set<?> others) {
          own.removeAll(others);
        }
        TransactionSynchronizationManager.registerSynchronization(
            new CurrentTransaction(own, global));
      }
    }

    /** Behind all callbacks, whose failures Spring only logs in part. */
    @Override
    public void beforeCommit(TransactionExecution transaction) {
      if (transaction.isNewTransaction()) {
        CurrentTransaction.find().ifPresent(CurrentTransaction::committing);
      }
    }

    private static Set<Object> bound() {
      Set<Object> bound = Collections.newSetFromMap(new IdentityHashMap<>());
      bound.addAll(TransactionSynchronizationManager.getResourceMap().values());
      return bound;
    }

    /** Not so for savepoints. */
    private static boolean begins(TransactionExecution transaction) {
      return transaction.isNewTransaction();
    }

    private static boolean isTaken(Object resource) {
      return resource instanceof ResourceHolderSupport holder
          && holder.isSynchronizedWithTransaction();
    }
  }
}
