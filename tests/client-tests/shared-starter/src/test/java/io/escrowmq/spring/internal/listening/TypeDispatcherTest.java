package io.escrowmq.spring.internal.listening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.PayloadFixture;
import io.escrowmq.spring.SetupException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.MessageConversionException;

/** Tests which method receives a message. */
class TypeDispatcherTest {

  sealed interface Event {}

  record Opened(String account) implements Event {}

  record Closed(String account) implements Event {}

  record Fee(long cents) {}

  @EscrowListener(topic = "t", group = "g")
  static class Ledger {
    @EscrowHandler
    String opened(IncomingMessage message, Opened event) {
      return "opened " + event.account();
    }

    @EscrowHandler
    Event other(Message<Event> event) {
      return event.getPayload();
    }

    @EscrowHandler(types = {"Fee", "Charge"})
    Fee fee(Fee fee) {
      return fee;
    }
  }

  static class WithDefault extends Ledger {
    @EscrowHandler(isDefault = true)
    String rest(String body) {
      return body;
    }
  }

  static class Ambiguous extends Ledger {
    @EscrowHandler
    void again(Fee fee) {}
  }

  static class Untyped extends Ledger {
    @EscrowHandler
    void text(String text) {}
  }

  static class WithoutListener {
    @EscrowHandler
    void alone(Fee fee) {}
  }

  private final PayloadFixture fixture = new PayloadFixture();

  private Object call(Object bean, IncomingMessage message) throws Exception {
    ListenerScanner scanner = new ListenerScanner();
    scanner.add(bean, "ledger");
    return fixture
        .binder
        .bindHandlers(bean, scanner.listeners().get(0).handlers(), false)
        .call(List.of(message));
  }

  @Test
  void theMostSpecificMethodIsChosenByHeaderOrElseByTag() throws Exception {
    assertThat(call(new Ledger(), fixture.sent(new Opened("a"), "TAGS", "Fee")))
        .isEqualTo("opened a");
    assertThat(call(new Ledger(), fixture.sent(new Closed("a")))).isEqualTo(new Closed("a"));
    assertThat(call(new Ledger(), fixture.json("{'cents':1}", "TAGS", "Charge")))
        .isEqualTo(new Fee(1));
  }

  @Test
  void anUnmatchedMessageFailsUnlessThereIsADefault() throws Exception {
    for (IncomingMessage message :
        List.of(fixture.sent("{}"), fixture.sent("{}", "ESCROW_TYPE", Fee.class.getName()))) {
      assertThatThrownBy(() -> call(new Ledger(), message))
          .isInstanceOf(MessageConversionException.class)
          .hasMessageContaining("it handles [Charge, Closed, Event, Fee, Opened]");
      assertThat(call(new WithDefault(), message)).isEqualTo("{}");
    }
  }

  @Test
  void aMethodThatCouldNotBeChosenIsRefused() {
    Map.of(
            "Fee is ambiguous",
            new Ambiguous(),
            "do not determine a payload type",
            new Untyped(),
            "but no @EscrowListener",
            new WithoutListener())
        .forEach((cause, bean) ->
            assertThatThrownBy(() -> call(bean, fixture.sent("{}")))
                .isInstanceOf(SetupException.class)
                .hasMessageContaining(cause));
  }
}
