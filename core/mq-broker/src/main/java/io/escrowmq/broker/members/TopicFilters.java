package io.escrowmq.broker.members;

import static java.util.stream.Collectors.toSet;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.Subscription;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The filters that one group uses for one topic. Each filter has holders: members, connections that
 * pull, or an anonymous one, which stands for pops and for members that may return. Times are on
 * the monotonic clock. Not thread-safe.
 */
final class TopicFilters {

  /** The time for which a filter outlasts its last use. Longer than a heartbeat interval. */
  static final long TIMEOUT_MS = 45_000;

  /** Bounds the work for each message that a filter rejects. */
  static final int MAX_FILTERS = 64;

  record Expression(String type, String text) {
    static Expression of(Subscription subscription) {
      return new Expression(subscription.expressionType(), subscription.expression());
    }
  }

  sealed interface Holder {}

  record Member(ClientConnection connection) implements Holder {}

  record Puller(ClientConnection connection) implements Holder {}

  record Anonymous(Expression expression) implements Holder {}

  private record Hold(Expression expression, long untilMs) {}

  private final Map<Holder, Hold> holds = new HashMap<>();
  private final Map<Expression, MessageFilter> filters = new LinkedHashMap<>();
  private final Runnable onChange;

  /**
   * @param onChange called after a filter has been added or removed, or a holder has changed
   */
  TopicFilters(Runnable onChange) {
    this.onChange = onChange;
  }

  Map<Expression, MessageFilter> filters() {
    return filters;
  }

  Optional<MessageFilter> filterOf(Holder holder) {
    return Optional.ofNullable(holds.get(holder)).map(it -> filters.get(it.expression()));
  }

  /** Whether the holder has a filter, but not this one. */
  boolean holdsOther(Holder holder, Expression expression) {
    Hold hold = holds.get(holder);
    return hold != null && !hold.expression().equals(expression);
  }

  /** Adds or extends a hold, and returns the group's instance of the filter. */
  MessageFilter hold(Holder holder, Expression expression, MessageFilter filter, long untilMs) {
    MessageFilter known = filters.get(expression);
    if (known == null && filters.size() >= MAX_FILTERS) {
      throw new BrokerException(
          ErrorCode.FILTER_INVALID,
          "the group already uses " + MAX_FILTERS + " different filters for the topic",
          "Use a separate group for each filter.");
    }
    Hold before = holds.get(holder);
    holds.put(
        holder,
        new Hold(expression, before == null ? untilMs : Math.max(before.untilMs(), untilMs)));
    if (known == null) {
      filters.put(expression, filter);
    }
    if (known == null || before == null) {
      onChange.run();
    }
    return known == null ? filter : known;
  }

  /**
   * Ends a hold. A filter that loses its last holder stays for a while if the group has other
   * filters, because the holder may be restarting. A group's only filter can be replaced at once.
   */
  void release(Holder holder, long nowMs) {
    Hold ended = holds.remove(holder);
    if (ended == null) {
      return;
    }
    Expression expression = ended.expression();
    holds.remove(new Anonymous(expression));
    if (filters.size() > 1) {
      holds.put(new Anonymous(expression), new Hold(expression, nowMs + TIMEOUT_MS));
    }
    dropUnheldFilters();
  }

  void expire(long nowMs) {
    // A heartbeat can register its filter after the close event of its connection.
    holds.keySet().stream()
        .filter(it -> it instanceof Member(ClientConnection connection) && !connection.isOpen())
        .toList()
        .forEach(it -> release(it, nowMs));
    if (holds.values().removeIf(it -> it.untilMs() <= nowMs)) {
      dropUnheldFilters();
    }
  }

  private void dropUnheldFilters() {
    filters.keySet().retainAll(holds.values().stream().map(Hold::expression).collect(toSet()));
    onChange.run();
  }
}
