package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.Listening;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.KeyOrder;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.spring.internal.client.CallRate;
import io.escrowmq.spring.internal.client.ListenerRetryPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.springframework.core.task.VirtualThreadTaskExecutor;

/**
 * The resolved attributes of an {@code EscrowListener}.
 *
 * @param subscriptionFilters the filter for each topic
 * @param names all names that the group has had, oldest first
 * @param temporary whether the group is one of the {@link TemporaryGroups}
 * @param listenerRetryPolicy the retry policy
 * @param autoStartup whether the listener starts automatically
 */
public record ListenerConfig(
    List<SubscriptionFilter> subscriptionFilters,
    List<String> names,
    boolean temporary,
    DeliveryMode deliveryMode,
    ListenerRetryPolicy listenerRetryPolicy,
    CallLimits limits,
    boolean autoStartup) {

  /**
   * How messages are delivered.
   *
   * @param concurrency the number of concurrent calls
   * @param batch the maximum number of messages per call
   */
  record DeliveryMode(
      KeyOrder order,
      KeyBlocking blocking,
      boolean broadcast,
      boolean byPriority,
      int concurrency,
      int batch,
      boolean shareTransaction,
      boolean virtualThreads) {}

  /** The dead letters for which the later messages of their ordering key wait. */
  enum KeyBlocking {
    ALWAYS,
    /** Except after {@code notRetried} or the decision of an error handler. */
    AFTER_LAST_ATTEMPT,
    /** The listener has set its own number of attempts. */
    ONLY_PARTIAL_COMMITS
  }

  /** The attributes {@code timeout}, {@code rate} and {@code pauseOn}. */
  record CallLimits(
      Optional<Duration> timeout,
      Optional<CallRate> rate,
      List<Class<? extends Throwable>> pauseOn) {

    static final CallLimits NONE = new CallLimits(Optional.empty(), Optional.empty(), List.of());

    /** Lets Spring's own timeout fail a statement first, which keeps the connection usable. */
    private static final Duration TRANSACTION_GRACE = Duration.ofSeconds(1);

    private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(30);

    /**
     * Returns the action that starts a call's timeout anew when its method begins. The wait for a
     * connection is not the message's fault, so it must not count against a short timeout.
     */
    Runnable timeoutStarter(Optional<Duration> transactionTimeout) {
      Optional<Duration> limit = timeout.or(() -> transactionTimeout.map(TRANSACTION_GRACE::plus));
      return () -> limit.ifPresent(it -> RunningCall.current().ifPresent(call -> call.limitTo(it)));
    }

    /**
     * Ends a method's timeout, because the next message's call can share the {@link RunningCall}.
     */
    void resetTimeout() {
      RunningCall.current().ifPresent(call -> call.limitTo(outerTimeout()));
    }

    private Duration outerTimeout() {
      return timeout.filter(it -> it.compareTo(DEFAULT_TIMEOUT) > 0).orElse(DEFAULT_TIMEOUT);
    }

    @SuppressWarnings("unchecked") // an array of a generic type
    Listening applyTo(Listening plain) {
      Listening limited = rate.map(it -> plain.rate(it.calls(), it.per())).orElse(plain);
      return limited
          .timeout(outerTimeout())
          .pauseOn((Class<? extends Throwable>[]) pauseOn.toArray(Class<?>[]::new));
    }
  }

  /** Returns the group on the brokers and in the application's tables. */
  public String group() {
    return names.get(0);
  }

  /** Returns the name by which the application's code knows the group. */
  String declaredGroup() {
    return names.get(names.size() - 1);
  }

  boolean isRenamed() {
    return names.size() > 1;
  }

  ListenerOptions options() {
    return new ListenerOptions(
        deliveryMode.shareTransaction() ? TransactionSharing.MAX_MESSAGES : deliveryMode.batch(),
        // A batch has the messages of one topic.
        deliveryMode.shareTransaction() || (deliveryMode.batch() > 1 && topics().size() == 1),
        deliveryMode.batch() > 1,
        deliveryMode.virtualThreads()
            ? new VirtualThreadTaskExecutor().getVirtualThreadFactory()
            : ListenerOptions.PLATFORM_THREADS,
        ProgressGate.NONE);
  }

  List<String> topics() {
    return subscriptionFilters.stream().map(SubscriptionFilter::topic).toList();
  }

  /**
   * Returns the consumer settings, which use pull mode unless the listener receives broadcasts, or
   * receives by priority. Pull mode is preferred to POP because instances with the official client
   * can share the group during an upgrade, and a message that succeeds promptly costs the broker no
   * write.
   */
  Listening listening(boolean usesInbox) {
    ConsumerGroupSpec.ConsumeMode consumeMode =
        deliveryMode.broadcast()
            ? ConsumerGroupSpec.ConsumeMode.BROADCAST
            : deliveryMode.byPriority()
                ? ConsumerGroupSpec.ConsumeMode.POP
                : ConsumerGroupSpec.ConsumeMode.PULL;
    ConsumerGroupSpec spec =
        new ConsumerGroupSpec(group(), consumeMode, subscriptionFilters, temporary);
    // Retries may be pending from the time when the group read by queue.
    Listening any =
        Wire.listening(deliveryMode.byPriority() ? spec.withRetries() : spec)
            .concurrency(deliveryMode.concurrency())
            .attempts(listenerRetryPolicy.limit())
            .keyWaits(deliveryMode.blocking() != KeyBlocking.ONLY_PARTIAL_COMMITS);
    return limits.applyTo(
        switch (deliveryMode.order()) {
          case NONE -> any.unordered();
          case KEY -> any;
          case KEY_OR_QUEUE -> any.ordered();
        });
  }
}
