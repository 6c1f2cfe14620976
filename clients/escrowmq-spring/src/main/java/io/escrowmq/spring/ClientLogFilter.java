package io.escrowmq.spring;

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
 * Passes on what the official client logs, see {@link ClientLog}. Its logging library makes it by
 * name, and asks it first, so that the application's own levels decide.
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
    // Some of its loggers are not called after classes: RocketmqRemoting.
    String name = logger.getName();
    org.slf4j.Logger own = LoggerFactory.getLogger(name.contains(".") ? name : PARENT + name);
    org.slf4j.event.Level same = org.slf4j.event.Level.valueOf(level.toString());
    if (text == null) {
      // Only the question whether something would be logged.
      return own.isEnabledForLevel(same) ? FilterReply.ACCEPT : FilterReply.DENY;
    }
    Object[] present = values == null ? NONE : values;
    Throwable cause = cause(present, failure);
    if (saysThatATopicIsAbsent(text, cause)) {
      own.atDebug().setCause(failure).log(text, present);
    } else if (cause != null && saysThatNoServerAnswers(cause) && !own.isDebugEnabled()) {
      // It comes again for each queue every few seconds while no server answers.
      String line = MessageFormatter.basicArrayFormat(text, present);
      own.atLevel(same).log("{}: {}", line, cause.getMessage());
    } else {
      own.atLevel(same).setCause(failure).log(text, present);
    }
    return FilterReply.DENY;
  }

  /** When it asks where a topic is, the client wraps the failure. */
  private static boolean saysThatNoServerAnswers(Throwable failure) {
    return failure instanceof RemotingException
        || (failure instanceof IllegalStateException
            && failure.getCause() instanceof RemotingException);
  }

  /** The client often names it as the last value. */
  private static @Nullable Throwable cause(Object[] values, @Nullable Throwable failure) {
    boolean isLast = values.length > 0 && values[values.length - 1] instanceof Throwable;
    return failure == null && isLast ? (Throwable) values[values.length - 1] : failure;
  }

  /** Usual before the first message. Who sends to such a topic gets an exception. */
  private static boolean saysThatATopicIsAbsent(String text, @Nullable Throwable failure) {
    return ABSENT_TOPIC.contains(text)
        || (failure instanceof MQClientException refusal
            && refusal.getResponseCode() == ResponseCode.TOPIC_NOT_EXIST);
  }
}
