package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.KeyOrder;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.ReceiveInterceptor;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.TransactionSharingInterceptor;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Decides which waiting messages of a listener share a transaction. Thread-safe.
 *
 * <p>Transactions that lock rows in arbitrary order deadlock with a probability that grows with the
 * fourth power of their size, and PostgreSQL detects a deadlock only after a second. The size is
 * therefore small, halves after a conflict, and recovers slowly.
 */
final class TransactionSharing {

  private static final Logger log = LoggerFactory.getLogger(TransactionSharing.class);

  static final int MAX_MESSAGES = 16;

  /** The time without a conflict after which the size doubles. */
  static final long RECOVERY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final ListenerConfig config;
  private final List<TransactionSharingInterceptor> interceptors = new ArrayList<>();
  private final LongSupplier nanos;
  private int limit = MAX_MESSAGES;
  private long changedNanos;
  private boolean disabled;
  private boolean verified;

  /** Throws {@link SetupException} if an interceptor may expect single messages. */
  TransactionSharing(
      ListenerConfig config, List<ReceiveInterceptor> interceptors, LongSupplier nanos) {
    this.config = config;
    this.nanos = nanos;
    for (ReceiveInterceptor interceptor : interceptors) {
      if (!(interceptor instanceof TransactionSharingInterceptor sharing)) {
        throw new SetupException(
            "The listener of the group "
                + config.group()
                + " has shareTransaction, but an interceptor may select a tenant for each message: "
                + interceptor.getClass().getName(),
            "Let every ReceiveInterceptor or ListenerInterceptor bean implement"
                + " TransactionSharingInterceptor instead, or remove shareTransaction.");
      }
      this.interceptors.add(sharing);
    }
  }

  /**
   * Throws {@link SetupException} if the method's calls cannot share a transaction.
   *
   * @param transactions those of the listener's methods; empty if the listener runs without the
   *     inbox
   */
  static void validate(
      ListenerMethod method,
      List<MethodTransaction> transactions,
      List<ReceiveInterceptor> interceptors) {
    String prefix = method + " has shareTransaction, but ";
    if (transactions.isEmpty()) {
      throw new SetupException(
          prefix + "runs without the inbox",
          "Remove shareTransaction: it needs a database, once = true and broadcast = false.");
    }
    if (transactions.stream().map(TransactionSharing::settingsOf).distinct().count() > 1) {
      throw new SetupException(
          prefix
              + "its @EscrowHandler methods differ in their isolation level, timeout or transaction manager",
          "Give all methods the same @Transactional, or remove shareTransaction.");
    }
    if (transactions.stream().anyMatch(MethodTransaction::nested)) {
      throw new SetupException(
          prefix + "has the propagation NESTED", "Use the propagation REQUIRED.");
    }
    DatabaseAccess database = transactions.get(0).database();
    if (interceptors.isEmpty() && (database.listsTenants() || database.routing().isPresent())) {
      throw new SetupException(
          prefix + "its messages may belong to different tenants",
          "Declare a TransactionSharingInterceptor that selects the tenant, or remove shareTransaction.");
    }
  }

  private static List<?> settingsOf(MethodTransaction it) {
    return List.of(it.manager(), it.definition().getIsolationLevel(), it.definition().getTimeout());
  }

  /**
   * Processes the messages, and stops at the first failure. The client then repeats all messages
   * one by one, and the inbox skips those that have been committed.
   */
  void process(List<IncomingMessage> messages, ThrowingConsumer<List<IncomingMessage>> transaction)
      throws Exception {
    int next = 0;
    while (next < messages.size() && isUnverified()) {
      transaction.acceptWithException(List.of(messages.get(next++)));
    }
    int size = currentLimit();
    for (List<IncomingMessage> shared : partition(messages.subList(next, messages.size()), size)) {
      try {
        transaction.acceptWithException(shared);
      } catch (Exception e) { // any exception of the application
        if (shared.size() > 1) {
          onFailure(e, size);
        }
        throw e;
      }
    }
  }

  /**
   * The transactions run in the order of the result, which keeps the order of each ordering key.
   */
  private List<List<IncomingMessage>> partition(List<IncomingMessage> messages, int size) {
    List<List<IncomingMessage>> all = new ArrayList<>();
    Map<Object, Integer> openBySharingKey = new HashMap<>();
    Map<String, Integer> lastByOrderingKey = new HashMap<>();
    for (IncomingMessage message : messages) {
      Object key = keyOf(message);
      Optional<String> orderingKey = orderingKeyOf(ReceivedMessage.of(message).received());
      int index = openBySharingKey.getOrDefault(key, -1);
      if (index < orderingKey.map(lastByOrderingKey::get).orElse(0)
          || all.get(index).size() == size) {
        index = all.size();
        openBySharingKey.put(key, index);
        all.add(new ArrayList<>());
      }
      all.get(index).add(message);
      if (orderingKey.isPresent()) {
        lastByOrderingKey.put(orderingKey.get(), index);
      }
    }
    return all;
  }

  private Optional<String> orderingKeyOf(Received message) {
    KeyOrder order = config.deliveryMode().order();
    if (order == KeyOrder.KEY_OR_QUEUE || Wire.isOrdered(message)) {
      return Optional.of("");
    }
    return order == KeyOrder.KEY ? message.orderingKey() : Optional.empty();
  }

  /**
   * Returns a key that is unique if the message must run alone: a request has its own reply, and a
   * message that has failed is likely to fail again.
   */
  private Object keyOf(IncomingMessage message) {
    if (ReceivedMessage.of(message).received().isRequest() || message.attempt() > 1) {
      return message;
    }
    List<Object> keys = new ArrayList<>();
    for (TransactionSharingInterceptor interceptor : interceptors) {
      Object key = interceptor.sharingKey(config.declaredGroup(), message);
      keys.add(key == null ? message : key);
    }
    return keys;
  }

  /** The first call runs alone, so that most reasons to stop are found without a rollback. */
  synchronized boolean isUnverified() {
    return !verified && !disabled;
  }

  synchronized void onVerified() {
    verified = true;
  }

  synchronized void stop(String reason) {
    if (!disabled) {
      disabled = true;
      log.warn(
          "The group {} stops sharing transactions (shareTransaction): {}", config.group(), reason);
    }
  }

  private synchronized int currentLimit() {
    if (limit < MAX_MESSAGES && nanos.getAsLong() - changedNanos >= RECOVERY_NANOS) {
      limit *= 2;
      changedNanos = nanos.getAsLong();
    }
    return disabled ? 1 : limit;
  }

  /** Transactions that began with the same limit halve it only once. */
  private synchronized void onFailure(Exception failure, int limitAtBegin) {
    if (CauseChain.of(failure).anyMatch(TransactionSharing::isConflictOrTimeout)) {
      limit = Math.min(limit, limitAtBegin / 2);
      changedNanos = nanos.getAsLong();
    }
  }

  private static boolean isConflictOrTimeout(Throwable cause) {
    // SQLSTATE class 40 contains deadlocks and serialization failures.
    return cause instanceof ConcurrencyFailureException
        || cause instanceof QueryTimeoutException
        || cause instanceof TransactionTimedOutException
        || (cause instanceof SQLException error
            && String.valueOf(error.getSQLState()).startsWith("40"));
  }
}
