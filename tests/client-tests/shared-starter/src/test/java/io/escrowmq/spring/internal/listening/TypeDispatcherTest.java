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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

  interface Payment {
    record Completed(long cents) {}
  }

  sealed interface Refund {
    record Completed(long cents) implements Refund {}

    @EscrowHandler.TypeName("refund.fee")
    record Fee(long cents) implements Refund {}
  }

  @EscrowListener(topic = "t", group = "g")
  static class Payments {
    record Fee(long cents) {}

    @EscrowHandler
    String payment(Payment.Completed event) {
      return "payment";
    }

    @EscrowHandler
    String fee(Payments.Fee ownCopy) {
      return "fee";
    }

    @EscrowHandler(types = "Deposit")
    String deposit(String body) {
      return "deposit";
    }

    @EscrowHandler(isDefault = true, types = "shop.Order$Completed")
    String other(String body) {
      return "other";
    }
  }

  static class WithRefunds extends Payments {
    @EscrowHandler
    String refund(Refund event) {
      return "refund";
    }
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

  @Test
  void classesWithOneSimpleNameAreNotConfused() throws Exception {
    IncomingMessage refund = fixture.sent(new Refund.Completed(1), "TAGS", "Completed");

    assertThat(call(new Payments(), refund)).isEqualTo("other");
    assertThat(call(new WithRefunds(), refund)).isEqualTo("refund");
    assertThat(call(new WithRefunds(), fixture.sent(new Payment.Completed(1))))
        .isEqualTo("payment");
    assertThat(refund.header("ESCROW_TYPE")).as("for released receivers").contains("Completed");
  }

  private IncomingMessage from(String type, String sentClass) {
    return sentClass == null
        ? fixture.json("{'cents':1}", "ESCROW_TYPE", type)
        : fixture.json("{'cents':1}", "ESCROW_TYPE", type, "ESCROW_CLASS", sentClass);
  }

  @ParameterizedTest
  @CsvSource({
    "Completed, , payment",
    "Completed, shop.Payment$Completed, payment",
    "Completed, shop.Completed, payment",
    "Completed, shop.Forwarded$Earlier, payment",
    "Completed, shop.Order$Completed, other",
    "Fee, shop.Sender$Fee, fee",
    "Deposit, shop.Any$Deposit, deposit"
  })
  void releasedSendersAndCopiesOfAClassReachTheirMethod(
      String type, String sentClass, String method) throws Exception {
    assertThat(call(new Payments(), from(type, sentClass))).isEqualTo(method);
  }

  @Test
  void aDoubtfulClassIsRefusedDespiteADefault() throws Exception {
    IncomingMessage refund = from("Completed", "shop.Refund$Completed");
    IncomingMessage ofOtherPackage = fixture.sent(new PayloadFixture.Payment.Completed(1));

    assertThatThrownBy(() -> call(new Payments(), ofOtherPackage))
        .hasMessageContaining("cannot tell");
    assertThatThrownBy(() -> call(new Payments(), refund))
        .hasMessageContaining("@EscrowHandler.TypeName");
    assertThatThrownBy(() -> call(new WithRefunds(), from("Completed", null)))
        .hasMessageContaining("@EscrowHandler.TypeName");
    assertThat(call(new WithRefunds(), refund)).isEqualTo("refund");
  }

  @EscrowListener(topic = "t", group = "g")
  static class Billing {
    @EscrowHandler
    long on(Payment.Completed ownCopy) {
      return ownCopy.cents();
    }
  }

  @Test
  void theOnlyMethodForASimpleNameReceivesNoOtherClass() throws Exception {
    assertThatThrownBy(() -> call(new Billing(), from("Completed", "orders.OrderEvents$Completed")))
        .hasMessageContaining("cannot tell");
    assertThatThrownBy(
            () -> call(new Billing(), fixture.sent(new PayloadFixture.Payment.Completed(2))))
        .as("the receiver has both classes")
        .hasMessageContaining("cannot tell");
    assertThatThrownBy(() -> call(new Billing(), fixture.sent(new Refund.Completed(1))))
        .as("another class of the listener's own package")
        .hasMessageContaining("has no @EscrowHandler method");
  }

  @EscrowListener(topic = "t", group = "g")
  static class NamingBilling {
    @EscrowHandler(types = "shop.Refund$Completed")
    long on(Payment.Completed ownCopy) {
      return ownCopy.cents();
    }
  }

  @Test
  void aGuessedClassIsRefused() throws Exception {
    IncomingMessage refund = from("Completed", "shop.Refund$Completed");

    assertThatThrownBy(() -> call(new Billing(), refund))
        .isInstanceOf(MessageConversionException.class)
        .hasMessageContaining("add shop.Refund$Completed to the types");
    assertThat(call(new NamingBilling(), refund)).isEqualTo(1L);
    assertThat(call(new Billing(), from("Completed", "shop.Payment$Completed"))).isEqualTo(1L);
    assertThat(call(new Billing(), from("Completed", null))).isEqualTo(1L);
  }

  @EscrowListener(topic = "t", group = "g")
  static class WrappedPayments {
    @EscrowHandler
    long on(Envelope<Payment.Completed> event) {
      return event.data().cents();
    }
  }

  @EscrowHandler.TypeName("Completed")
  record DeclaredCopy(long cents) {}

  @EscrowListener(topic = "t", group = "g")
  static class WrappedCopies {
    @EscrowHandler
    long on(Envelope<DeclaredCopy> event) {
      return event.data().cents();
    }
  }

  /** Returns an envelope as another service sends it, whose class for the content is given. */
  private IncomingMessage envelopeOf(String sentClass) {
    Envelope<?> payload = new Envelope<>("a", new Payment.Completed(1));
    String own = fixture.sent(payload).header("ESCROW_TYPE_ARGUMENTS").orElseThrow();
    return fixture.sent(
        payload, "ESCROW_TYPE_ARGUMENTS", own.substring(0, own.indexOf('=') + 1) + sentClass);
  }

  @Test
  void aGuessedTypeArgumentIsRefused() throws Exception {
    IncomingMessage refund = envelopeOf("shop.Refund$Completed");

    assertThatThrownBy(() -> call(new WrappedPayments(), refund))
        .isInstanceOf(MessageConversionException.class)
        .hasMessageContaining("Envelope<shop.Refund$Completed>")
        .hasMessageContaining("@EscrowHandler.TypeName");
    assertThat(call(new WrappedCopies(), refund)).isEqualTo(1L);
    assertThat(call(new WrappedPayments(), envelopeOf("shop.Payment$Completed"))).isEqualTo(1L);
  }

  record Envelope<T>(String id, T data) {}

  @SuppressWarnings("UnusedTypeParameter") // no field holds a T, so a sender cannot infer it
  record Reference<T>(String id) {}

  record Deposit(long cents) {}

  record Withdrawal(long cents) {}

  @EscrowListener(topic = "t", group = "g")
  static class Deposits {
    @EscrowHandler
    long deposit(Envelope<Deposit> event) {
      return event.data().cents();
    }
  }

  static class DepositsAndRest extends Deposits {
    @EscrowHandler(isDefault = true)
    String rest(IncomingMessage message) {
      return "rest";
    }
  }

  static class Account extends Deposits {
    @EscrowHandler
    long withdrawal(Envelope<Withdrawal> event) {
      return -event.data().cents();
    }

    @EscrowHandler
    int several(Envelope<List<Deposit>> event) {
      return event.data().size();
    }
  }

  static class References extends Deposits {
    @EscrowHandler
    void one(Reference<Deposit> event) {}

    @EscrowHandler
    void other(Reference<Withdrawal> event) {}
  }

  @Test
  void typeArgumentsChooseTheMethod() throws Exception {
    IncomingMessage deposit = fixture.sent(new Envelope<>("a", new Deposit(100)));
    IncomingMessage withdrawal = fixture.sent(new Envelope<>("b", new Withdrawal(300)));

    assertThat(call(new Account(), deposit)).isEqualTo(100L);
    assertThat(call(new Account(), withdrawal)).isEqualTo(-300L);
    assertThat(call(new Account(), fixture.sent(new Envelope<>("c", List.of(new Deposit(1))))))
        .isEqualTo(1);
    assertThat(call(new DepositsAndRest(), deposit)).isEqualTo(100L);
    assertThat(call(new DepositsAndRest(), withdrawal)).isEqualTo("rest");
    assertThatThrownBy(() -> call(new Deposits(), withdrawal))
        .isInstanceOf(MessageConversionException.class)
        .hasMessageContaining("Withdrawal>");
  }

  @Test
  void aMessageWithoutTypeArgumentsNeedsASingleMethod() throws Exception {
    IncomingMessage ofOlderSender =
        fixture.json("{'id':'a','data':{'cents':100}}", "ESCROW_TYPE", "Envelope");

    assertThat(call(new Deposits(), ofOlderSender)).isEqualTo(100L);
    assertThatThrownBy(() -> call(new Account(), ofOlderSender))
        .hasMessageContaining("cannot tell");
  }

  @Test
  void aJsonTreeIsAnUnknownTypeArgument() throws Exception {
    Object tree = fixture.tree("{'cents':100}");

    assertThat(call(new Deposits(), fixture.sent(new Envelope<>("a", tree)))).isEqualTo(100L);
  }

  @Test
  void methodsThatDifferOnlyInUnknowableArgumentsAreRefused() {
    assertThatThrownBy(() -> call(new References(), fixture.sent("{}")))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("Reference is ambiguous");
  }

  @Test
  void aTagDispatchesAnObjectLikeAText() throws Exception {
    for (Object payload : List.of("{}", new Opened("a"))) {
      assertThat(call(new Payments(), fixture.sent(payload, "TAGS", "Deposit")))
          .isEqualTo("deposit");
    }
  }

  @Test
  void aTagDoesNotTurnAnObjectIntoAnotherClass() throws Exception {
    assertThat(call(new Payments(), fixture.json("{'cents':1}", "TAGS", "Fee"))).isEqualTo("fee");
    assertThat(call(new Payments(), fixture.sent(new Refund.Fee(1), "TAGS", "Fee")))
        .isEqualTo("other");
  }

  @Test
  void aDeclaredNameReplacesTheClass() throws Exception {
    IncomingMessage fee = fixture.sent(new Refund.Fee(1));

    assertThat(fee.header("ESCROW_TYPE")).contains("refund.fee");
    assertThat(call(new Payments(), fee)).isEqualTo("other");
    assertThat(call(new WithRefunds(), fee)).isEqualTo("refund");
  }
}
