package io.escrowmq.spring.internal.waiting;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;

/** Tracks the transactions of each thread, because Spring does not report suspended ones. */
public final class OpenTransactions implements BeanPostProcessor, TransactionExecutionListener {

  private static final ThreadLocal<List<TransactionExecution>> OPEN =
      ThreadLocal.withInitial(ArrayList::new);

  static boolean exist() {
    return OPEN.get().stream().anyMatch(it -> !it.isCompleted());
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof AbstractPlatformTransactionManager manager) {
      List<TransactionExecutionListener> all =
          new ArrayList<>(manager.getTransactionExecutionListeners());
      all.add(this);
      manager.setTransactionExecutionListeners(all);
    }
    return bean;
  }

  @Override
  public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
    if (failure == null && transaction.isNewTransaction()) {
      OPEN.get().add(transaction);
    }
  }

  @Override
  public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
    OPEN.get().remove(transaction);
  }

  @Override
  public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
    OPEN.get().remove(transaction);
  }
}
