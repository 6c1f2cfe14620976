package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.messages.MessageObservations;
import io.micrometer.observation.Observation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Calls a single-message method for each message of one shared transaction. Each call has its own
 * observation, which ends with the transaction. Confined to the listener's thread.
 */
final class SharedCalls implements AutoCloseable {

  private static final boolean HAS_JPA =
      isPresent("jakarta.persistence.EntityManager")
          && isPresent("org.springframework.orm.jpa.EntityManagerHolder");

  private final MessageObservations observations;
  private final String group;
  private final List<Observation> started = new ArrayList<>();
  private final CallbackIsolator callbacks = new CallbackIsolator();

  /** Thrown if sharing could change the effects of a method. */
  static final class NotShareableException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private NotShareableException(ListenerMethod method) {
      super(
          method
              + " stops sharing transactions, because it combines JPA with transaction callbacks such as"
              + " @TransactionalEventListener, which would find their entities detached. Remove"
              + " shareTransaction");
    }
  }

  SharedCalls(MessageObservations observations, String group) {
    this.observations = observations;
    this.group = group;
  }

  private static boolean isPresent(String className) {
    return ClassUtils.isPresent(className, SharedCalls.class.getClassLoader());
  }

  void callEach(ListenerMethod method, List<IncomingMessage> messages) throws Exception {
    for (int i = 0; i < messages.size(); i++) {
      if (i > 0 && HAS_JPA) {
        PersistenceContexts.flushAndClear(method);
      }
      Observation observation = observations.startReceiving(messages.get(i), group);
      started.add(observation);
      try (Observation.Scope scope = observation.openScope()) {
        method.call(List.of(messages.get(i)));
      }
      callbacks.afterCall(messages.get(i));
    }
  }

  /** Returns the first exception of each message's {@code afterCommit} callbacks. */
  Map<IncomingMessage, Throwable> callbackFailures() {
    return callbacks.failures();
  }

  void onFailure(Throwable failure) {
    started.forEach(observation -> observation.error(failure));
  }

  @Override
  public void close() {
    started.forEach(Observation::stop);
  }

  /** Loaded only if JPA is present. */
  private static final class PersistenceContexts {
    private PersistenceContexts() {}

    private static boolean hasForeignCallbacks() {
      return TransactionSynchronizationManager.isSynchronizationActive()
          && TransactionSynchronizationManager.getSynchronizations().stream()
              .anyMatch(CallbackIsolator::isForeign);
    }

    /**
     * Lets the next call read the database, as in a transaction of its own. A cached entity would
     * hide earlier bulk updates and other transactions' changes, even from a locking read.
     */
    static void flushAndClear(ListenerMethod method) {
      for (Object resource :
          List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
        if (resource instanceof EntityManagerHolder holder) {
          if (holder.getEntityManager().isJoinedToTransaction()) {
            holder.getEntityManager().flush();
          }
          if (hasForeignCallbacks()) {
            throw new NotShareableException(method);
          }
          holder.getEntityManager().clear();
        }
      }
    }
  }
}
