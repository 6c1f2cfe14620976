package io.escrowmq.spring.internal.sagas;

import io.escrowmq.saga.Saga;
import io.escrowmq.spring.Sagas;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;

/**
 * Warns if the application starts a saga that builds commands from earlier answers, but has not
 * declared the saga as a bean. Only the functions of {@link Saga} beans are run, so the saga would
 * stall at such a step. The start is not rejected, because another application may have the bean.
 * Thread-safe.
 */
final class UnservedSagaCheck {
  private static final Logger log = LoggerFactory.getLogger(Sagas.class);
  private static final int MAX_REMEMBERED_NAMES = 1_000;

  private final Set<String> checked = ConcurrentHashMap.newKeySet();
  private final ListableBeanFactory beans;

  UnservedSagaCheck(ListableBeanFactory beans) {
    this.beans = beans;
  }

  /** Logs the warning at the first start of the saga. */
  void warnIfUnserved(Saga<?> saga) {
    if (!saga.composes() || checked.size() >= MAX_REMEMBERED_NAMES || !checked.add(saga.name())) {
      return;
    }
    if (beans.getBeansOfType(Saga.class, false, false).values().stream()
        .noneMatch(bean -> bean.name().equals(saga.name()) && bean.composes())) {
      log.warn(
          "Saga {} has a function with two parameters, but is not a bean, so this application"
              + " does not run the function. The saga will stop at that step (state: composing)"
              + " unless another application has the bean. Declare the Saga as a @Bean",
          saga.name());
    }
  }
}
