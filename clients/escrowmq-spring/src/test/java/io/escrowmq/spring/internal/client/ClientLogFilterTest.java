package io.escrowmq.spring.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.logging.ch.qos.logback.classic.LoggerContext;
import org.apache.rocketmq.remoting.exception.RemotingConnectException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests which of the official client's log events reach the application's log. */
class ClientLogFilterTest {

  private static final String NAME = "org.apache.rocketmq.client.FilteredInATest";

  private final Logger own = (Logger) LoggerFactory.getLogger(NAME);
  private final ListAppender<ILoggingEvent> written = new ListAppender<>();

  @BeforeEach
  void listen() {
    own.setLevel(Level.INFO);
    written.start();
    own.addAppender(written);
  }

  @AfterEach
  void leave() {
    own.detachAppender(written);
    own.setLevel(null);
  }

  @Test
  void aTopicThatNobodySentToIsNoWarning() {
    warn("get Topic [{}] RouteInfoFromNameServer is not exist value", null, "orders");
    warn("doRebalance, {}, but the topic[{}] not exist.", null, "billing", "orders");
    warn("updateTopicRouteInfoFromNameServer Exception", new MQClientException(17, "No topic"));
    assertThat(written.list).isEmpty();

    own.setLevel(Level.DEBUG);
    warn("updateTopicRouteInfoFromNameServer Exception", new MQClientException(17, "No topic"));
    assertThat(written.list).singleElement().matches(it -> it.getThrowableProxy() != null);
  }

  @Test
  void aServerThatDoesNotAnswerTakesOneLine() {
    warn("pull of {} failed", new RemotingConnectException("127.0.0.1:1"), "queue {} 3");
    assertThat(written.list)
        .singleElement()
        .matches(it -> it.getThrowableProxy() == null)
        .extracting(ILoggingEvent::getFormattedMessage)
        .isEqualTo("pull of queue {} 3 failed: connect to 127.0.0.1:1 failed");
  }

  @Test
  void soItDoesIfTheFailureIsAmongTheValues() {
    warn("pull of {} failed", null, "orders", new RemotingConnectException("127.0.0.1:1"));
    assertThat(written.list)
        .singleElement()
        .matches(it -> it.getThrowableProxy() == null)
        .extracting(ILoggingEvent::getFormattedMessage)
        .isEqualTo("pull of orders failed: connect to 127.0.0.1:1 failed");
  }

  @Test
  void soItDoesIfTheClientWrapsTheFailure() {
    warn("no route", new IllegalStateException(new RemotingConnectException("127.0.0.1:1")));
    assertThat(written.list)
        .singleElement()
        .matches(it -> it.getThrowableProxy() == null)
        .extracting(ILoggingEvent::getFormattedMessage)
        .asString()
        .endsWith("connect to 127.0.0.1:1 failed");
  }

  @Test
  void otherFailuresKeepTheirTrace() {
    warn("refused", new MQClientException(16, "no permission"));
    warn("broken", new IllegalStateException("a bug"));
    assertThat(written.list).hasSize(2).allMatch(it -> it.getThrowableProxy() != null);
  }

  private static void warn(String text, @Nullable Throwable failure, Object... values) {
    new ClientLogFilter()
        .decide(
            null,
            new LoggerContext().getLogger(NAME),
            org.apache.rocketmq.logging.ch.qos.logback.classic.Level.WARN,
            text,
            values,
            failure);
  }
}
