package io.escrowmq.spring.internal.client;

import java.util.Set;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.logging.ch.qos.logback.classic.Level;
import org.apache.rocketmq.logging.ch.qos.logback.classic.Logger;
import org.apache.rocketmq.logging.ch.qos.logback.classic.turbo.TurboFilter;
import org.apache.rocketmq.logging.ch.qos.logback.core.spi.FilterReply;
import org.apache.rocketmq.logging.org.slf4j.Marker;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.MessageFormatter;

/**
 * Forwards the official client's log events to SLF4J; see {@link ClientLog}. The client's logging
 * library instantiates this filter by name and consults it first, so the application's log levels
 * apply.
 */
public final class ClientLogFilter extends TurboFilter {

  private static final String PARENT = "org.apache.rocketmq.";
  private static final Object[] NONE = {};

  private static final Set<String> ABSENT_TOPIC =
      Set.of(
          "get Topic [{}] RouteInfoFromNameServer is not exist value",
          "doRebalance, {}, but the topic[{}] not exist.");

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String text,
      Object @Nullable [] values,
      @Nullable Throwable failure) {
    // Some of the client's loggers have no package in their name, for example RocketmqRemoting. Put
    // them under org.apache.rocketmq too.
    String name = logger.getName();
    org.slf4j.Logger own = LoggerFactory.getLogger(name.contains(".") ? name : PARENT + name);
    org.slf4j.event.Level same = org.slf4j.event.Level.valueOf(level.toString());
    if (text == null) {
      // A call without a text only asks whether the level is enabled.
      return own.isEnabledForLevel(same) ? FilterReply.ACCEPT : FilterReply.DENY;
    }
    Object[] present = values == null ? NONE : values;
    Throwable cause = cause(present, failure);
    if (isTopicMissing(text, cause)) {
      own.atDebug().setCause(failure).log(text, present);
    } else if (cause != null && isServerUnreachable(cause) && !own.isDebugEnabled()) {
      // Omits the stack trace, because the error repeats for each queue every few seconds while no
      // server is reachable.
      String line = MessageFormatter.basicArrayFormat(text, present);
      own.atLevel(same).log("{}: {}", line, cause.getMessage());
    } else {
      own.atLevel(same).setCause(failure).log(text, present);
    }
    return FilterReply.DENY;
  }

  /**
   * Returns whether no server is reachable. In a route lookup, the client wraps the {@code
   * RemotingException} in an {@code IllegalStateException}.
   */
  private static boolean isServerUnreachable(Throwable failure) {
    return failure instanceof RemotingException
        || (failure instanceof IllegalStateException
            && failure.getCause() instanceof RemotingException);
  }

  /** Returns the exception of a log event, which the client often passes as the last argument. */
  private static @Nullable Throwable cause(Object[] values, @Nullable Throwable failure) {
    boolean isLast = values.length > 0 && values[values.length - 1] instanceof Throwable;
    return failure == null && isLast ? (Throwable) values[values.length - 1] : failure;
  }

  /**
   * Returns whether a log event reports a missing topic. That is normal before the topic's first
   * message, and a failed send throws its own exception anyway.
   */
  private static boolean isTopicMissing(String text, @Nullable Throwable failure) {
    return ABSENT_TOPIC.contains(text)
        || (failure instanceof MQClientException refusal
            && refusal.getResponseCode() == ResponseCode.TOPIC_NOT_EXIST);
  }
}
