package io.escrowmq.broker.filter;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.Subscription;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Compiles subscriptions into filters. An SQL92 expression is compiled on first use and shared by
 * all subscriptions with the same text. The cache is bounded by entry count and total length, and
 * evicts the least recently used entry first. Thread-safe; never blocks.
 */
public final class FilterCompiler {

  static final int MAX_CACHED = 1_000;

  /** The maximum total length of all cached expressions, in characters. */
  static final long MAX_CACHED_LENGTH = 1_000_000;

  private static final int SHOWN_BEFORE = 12;
  private static final int SHOWN_AFTER = 12;

  private final Map<String, PropertyFilter> compiled = new LinkedHashMap<>(16, 0.75f, true);
  private long length;

  /**
   * @throws BrokerException with {@link ErrorCode#FILTER_INVALID} if the filter is invalid; the
   *     message gives the problem and its position
   */
  public MessageFilter of(Subscription subscription) {
    return switch (subscription.expressionType()) {
      case "", Subscription.TAG -> TagFilter.of(subscription.expression());
      case Subscription.SQL92 -> properties(subscription);
      case DevicePaths.FILTER_TYPE -> PathFilter.of(subscription.expression());
      case Subscription.CLASS_FILTER ->
          throw new BrokerException(
              ErrorCode.FILTER_INVALID,
              "a filter class for topic "
                  + subscription.topic()
                  + " is rejected: this server does not run client code",
              "Subscribe with tags (a || b) or with a SQL92 expression over the properties.");
      default ->
          throw new BrokerException(
              ErrorCode.FILTER_INVALID,
              "the filter of topic "
                  + subscription.topic()
                  + " has the unknown type "
                  + FilterSyntaxException.shortened(subscription.expressionType()),
              "Subscribe with type TAG (a || b) or SQL92 (a > 5), in upper case.");
    };
  }

  private PropertyFilter properties(Subscription subscription) {
    String expression = subscription.expression();
    synchronized (compiled) {
      PropertyFilter known = compiled.get(expression);
      if (known != null) {
        return known;
      }
    }
    try {
      PropertyFilter filter = PropertyFilter.of(expression);
      cache(expression, filter);
      return filter;
    } catch (FilterSyntaxException e) {
      throw new BrokerException(
          ErrorCode.FILTER_INVALID,
          "the SQL92 filter of topic "
              + subscription.topic()
              + " is invalid at "
              + describePosition(expression, e.position())
              + ": "
              + e.getMessage(),
          e.remedy(),
          e);
    }
  }

  private void cache(String expression, PropertyFilter filter) {
    synchronized (compiled) {
      if (compiled.putIfAbsent(expression, filter) != null) {
        return;
      }
      length += expression.length();
      var oldest = compiled.keySet().iterator();
      while (compiled.size() > MAX_CACHED || length > MAX_CACHED_LENGTH) {
        length -= oldest.next().length();
        oldest.remove();
      }
    }
  }

  int cacheSize() {
    synchronized (compiled) {
      return compiled.size();
    }
  }

  private static String describePosition(String expression, int at) {
    int lineStart = expression.lastIndexOf('\n', at - 1) + 1;
    long line = expression.substring(0, lineStart).chars().filter(it -> it == '\n').count() + 1;
    String column = "column " + (at - lineStart + 1);
    String lineAndColumn = expression.indexOf('\n') < 0 ? column : "line " + line + ", " + column;
    int from = Math.max(lineStart, at - SHOWN_BEFORE);
    int to = Math.min(expression.length(), at + SHOWN_AFTER);
    String near = expression.substring(from, to).lines().findFirst().orElse("").strip();
    return near.isEmpty() ? lineAndColumn : lineAndColumn + ", near \"" + near + "\"";
  }
}
