package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.Listening;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.ListenerOptions;
import io.escrowmq.light.internal.ProgressGate;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.spring.internal.client.ListenerRetryPolicy;
import java.util.List;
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
    boolean autoStartup) {

  /**
   * How messages are delivered.
   *
   * @param concurrency the number of concurrent calls
   * @param batch the maximum number of messages per call
   */
  record DeliveryMode(
      boolean ordered,
      boolean broadcast,
      boolean byPriority,
      int concurrency,
      int batch,
      boolean shareTransaction,
      boolean virtualThreads) {}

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
   * receives by priority. Pull mode is preferred to POP for three reasons: instances with the
   * official client can share the group during an upgrade; only failures count as attempts; and no
   * message waits for a lease to expire after a crash.
   */
  Listening listening(boolean usesInbox) {
    ConsumerGroupSpec.ConsumeMode consumeMode =
        deliveryMode.broadcast()
            ? ConsumerGroupSpec.ConsumeMode.BROADCAST
            : deliveryMode.byPriority()
                ? ConsumerGroupSpec.ConsumeMode.POP
                : ConsumerGroupSpec.ConsumeMode.PULL;
    ConsumerGroupSpec spec =
        new ConsumerGroupSpec(group(), consumeMode, subscriptionFilters, usesInbox && !temporary);
    // Retries may be pending from the time when the group read by queue.
    Listening any =
        Wire.listening(deliveryMode.byPriority() ? spec.withRetries() : spec)
            .concurrency(deliveryMode.concurrency())
            .attempts(listenerRetryPolicy.limit());
    return deliveryMode.ordered() ? any.ordered() : any;
  }
}
