package io.escrowmq.broker.pop;

import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.members.GroupFilterTracker;
import io.escrowmq.broker.pop.PendingPop.Kind;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.Subscription;

/** Compiles the filters of pops, and records them as their groups' filters. Thread-safe. */
final class PopFilters {

  private final FilterCompiler compiler;
  private final GroupFilterTracker tracker;

  PopFilters(FilterCompiler compiler, GroupFilterTracker tracker) {
    this.compiler = compiler;
    this.tracker = tracker;
  }

  /**
   * Returns the filter with which the request reads; without a subscription, all messages match.
   */
  MessageFilter of(PopRequest request, Kind kind, long waitMs) {
    // Official clients may omit their filter when they ask whether messages are available.
    boolean consumes =
        kind == Kind.POP || (kind == Kind.CHECK_AVAILABLE && request.subscription().isPresent());
    return consumes ? track(request, waitMs) : compiler.of(subscriptionOf(request));
  }

  /** Keeps the filter of a consumer that may send no request while it processes its messages. */
  void onDelivered(PopRequest request) {
    var _ = track(request, Math.min(request.invisibleMs(), PopService.MAX_INVISIBLE_MS));
  }

  private MessageFilter track(PopRequest request, long busyMs) {
    Subscription subscription = subscriptionOf(request);
    return tracker.onPop(request, subscription, compiler.of(subscription), busyMs);
  }

  private static Subscription subscriptionOf(PopRequest request) {
    return request
        .subscription()
        .orElseGet(() -> new Subscription(request.topic(), Subscription.TAG, Subscription.ALL, 0));
  }
}
