package io.escrowmq.spring.internal.transactions;

import java.util.ArrayList;
import java.util.List;
import org.springframework.transaction.TransactionExecution;

/** The transactions of each thread, because Spring does not report suspended ones. */
public final class OpenTransactions {
  private static final ThreadLocal<List<TransactionExecution>> OPEN =
      ThreadLocal.withInitial(ArrayList::new);

  private OpenTransactions() {}

  public static boolean exist() {
    return OPEN.get().stream().anyMatch(it -> !it.isCompleted());
  }

  static void add(TransactionExecution transaction) {
    // Spring omits the report of the end after some failures.
    OPEN.get().removeIf(TransactionExecution::isCompleted);
    OPEN.get().add(transaction);
  }

  static void remove(TransactionExecution transaction) {
    OPEN.get().remove(transaction);
  }
}
