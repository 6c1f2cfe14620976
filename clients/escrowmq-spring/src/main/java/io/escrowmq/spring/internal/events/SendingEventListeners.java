package io.escrowmq.spring.internal.events;

import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.CurrentTransaction.Phase;
import io.escrowmq.spring.internal.transactions.SavepointAwareCallback;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.EventListenerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalApplicationListenerMethodAdapter;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Makes the sends of a {@link TransactionalEventListener} part of the publisher's transaction.
 * After the commit, a crash would lose them. A method that does nothing but send therefore runs as
 * the last step before the commit, and any other method that sends stops the start.
 */
public final class SendingEventListeners
    implements EventListenerFactory, Ordered, BeanFactoryAware {

  /** Spring Modulith's registry stores an event with the commit, and repeats its listeners. */
  private static final String REGISTRY =
      "org.springframework.modulith.events.core.EventPublicationRegistry";

  private @Nullable ConfigurableListableBeanFactory factory;

  /**
   * Spring creates this bean before any post-processor. Autowiring an argument would then create
   * the application's factory beans and their data sources, without their properties.
   */
  @Override
  public void setBeanFactory(BeanFactory beans) {
    factory = (ConfigurableListableBeanFactory) beans;
  }

  private ConfigurableListableBeanFactory beans() {
    return Objects.requireNonNull(factory);
  }

  /** Precedes Spring's factory for these methods. */
  @Override
  public int getOrder() {
    return 0;
  }

  @Override
  public boolean supportsMethod(Method method) {
    TransactionalEventListener listener =
        AnnotatedElementUtils.findMergedAnnotation(method, TransactionalEventListener.class);
    if (listener == null
        || listener.phase() == TransactionPhase.BEFORE_COMMIT
        || listener.phase() == TransactionPhase.AFTER_ROLLBACK) {
      return false;
    }
    MethodEffects effects = MethodEffects.of(method, beans());
    if (!effects.sends() || !refusesAfterCommit() || isRepeatedByModulith(method)) {
      return false;
    }
    Optional<String> obstacle =
        listener.phase() == TransactionPhase.AFTER_COMMIT
            ? effects.otherEffect()
            : Optional.of("also runs after a rollback");
    if (obstacle.isPresent()) {
      throw new SetupException(
          method
              + " sends a message after the commit, where a crash would lose the message. The"
              + " method cannot join the transaction, because it "
              + obstacle.get(),
          "Move the send into a method of its own with @TransactionalEventListener(phase ="
              + " BEFORE_COMMIT), without @Async or @Transactional.");
    }
    return true;
  }

  private boolean refusesAfterCommit() {
    return beans().getBeanProvider(Outbox.class).stream()
        .anyMatch(it -> DefaultOutbox.of(it).sender().refusesAfterCommit());
  }

  private boolean isRepeatedByModulith(Method method) {
    ClassLoader loader = beans().getBeanClassLoader();
    return AnnotatedElementUtils.hasAnnotation(method, Transactional.class)
        && ClassUtils.isPresent(REGISTRY, loader)
        && beans()
                .getBeanNamesForType(ClassUtils.resolveClassName(REGISTRY, loader), true, false)
                .length
            > 0;
  }

  @Override
  public ApplicationListener<?> createApplicationListener(
      String beanName, Class<?> type, Method method) {
    return new TransactionalApplicationListenerMethodAdapter(beanName, type, method) {
      // Tells Spring Modulith that the event needs no entry in its registry.
      @Override
      public TransactionPhase getTransactionPhase() {
        return TransactionPhase.BEFORE_COMMIT;
      }

      @Override
      public void onApplicationEvent(ApplicationEvent event) {
        Optional<CurrentTransaction> transaction = CurrentTransaction.find();
        if (transaction.isEmpty() || CurrentTransaction.phase(null) != Phase.OPEN) {
          super.onApplicationEvent(event);
        } else if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
          TransactionSynchronizationManager.registerSynchronization(
              new AfterCommit(() -> processEvent(event)));
        } else {
          SavepointAwareCallback savepoints = new SavepointAwareCallback();
          TransactionSynchronizationManager.registerSynchronization(savepoints);
          transaction
              .get()
              .runBeforeCommit(() -> {
                if (!savepoints.isUndone()) {
                  processEvent(event);
                }
              });
        }
      }
    };
  }

  /** A read-only transaction cannot send, and commits nothing that a lost message would lack. */
  private record AfterCommit(Runnable listener) implements TransactionSynchronization {
    @Override
    public void afterCompletion(int status) {
      if (status == STATUS_COMMITTED) {
        listener.run();
      }
    }
  }
}
