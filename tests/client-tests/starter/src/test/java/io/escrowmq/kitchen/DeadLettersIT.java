package io.escrowmq.kitchen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spring.EscrowDeadLetters;
import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.FailedDelivery;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.ListenerErrorHandler;
import io.escrowmq.spring.NextStep;
import io.escrowmq.spring.OutgoingMessage;
import io.escrowmq.spring.SendReceipt;
import io.escrowmq.test.EscrowServer;
import io.escrowmq.test.EscrowTest;
import io.escrowmq.test.TestClock;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A message on which a listener fails, and then the method for its dead letters. */
@EscrowTest
@DirtiesContext
@SpringBootTest(
    classes = {DeadLettersIT.Oven.class, DeadLettersIT.Till.class},
    properties = {
      "spring.application.name=oven",
      "escrowmq.client.send.without-transaction=direct"
    })
@ExtendWith(OutputCaptureExtension.class)
@Tag("campaign")
class DeadLettersIT {

  @Autowired private Oven oven;
  @Autowired private Till till;
  @Autowired private EscrowTemplate messages;

  @EnableAutoConfiguration
  static class Oven implements ListenerErrorHandler {

    private final List<FailedDelivery> failures = new CopyOnWriteArrayList<>();

    @EscrowListener(topic = "cakes", group = "oven")
    void bake(String cake) {
      throw new IllegalStateException(cake + " burns");
    }

    @EscrowDeadLetters(of = "oven")
    void throwAway(String cake, @Header("DLQ_ORIGIN_TOPIC") String topic) {
      throw new IllegalStateException("no room for " + cake + " of " + topic);
    }

    @Override
    public NextStep failed(FailedDelivery delivery) {
      failures.add(delivery);
      return delivery.usual();
    }
  }

  record Ordered(String cake) {}

  record Paid(long cents) {}

  record Refunded(long cents) {}

  @EscrowListener(topic = "sales", group = "till", ordered = true, attempts = 1)
  static class Till {
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final List<IncomingMessage> letters = new CopyOnWriteArrayList<>();

    @EscrowHandler
    void on(Ordered event, IncomingMessage message) {
      events.add(
          "%s %s %s/%s"
              .formatted(
                  event.cake(),
                  message.orderingKey().orElseThrow(),
                  message.queue(),
                  message.offset()));
    }

    @EscrowHandler
    @Transactional(isolation = Isolation.SERIALIZABLE)
    void on(Paid event) {
      events.add(
          event.cents()
              + " at level "
              + TransactionSynchronizationManager.getCurrentTransactionIsolationLevel());
    }

    @EscrowDeadLetters(of = "till")
    void unread(IncomingMessage letter) {
      letters.add(letter);
    }

    List<String> events() {
      return events;
    }

    List<IncomingMessage> letters() {
      return letters;
    }
  }

  @Test
  void severalTypesArriveInOrderAndUnreadableOnesBecomeDeadLettersWithTheirCause() {
    OutgoingMessage sale = messages.to("sales").orderingKey("ann");
    sale.send(new Paid(5));
    sale.send(new Refunded(5));
    SendReceipt order = sale.sendForReceipt(new Ordered("tart"));
    sale.tag("Paid").send("{\"cents\":19.90}");
    await().atMost(Duration.ofMinutes(1)).until(() -> till.letters().size() == 2);

    assertThat(till.events())
        .containsExactly(
            "5 at level " + Connection.TRANSACTION_SERIALIZABLE,
            "tart ann " + order.place().orElseThrow().queue() + "/2");
    assertThat(till.letters())
        .allSatisfy(it ->
            assertThat(it.exceptionClass()).contains(MessageConversionException.class.getName()))
        .extracting(it -> it.exceptionMessage().orElseThrow())
        .anyMatch(it -> it.contains("no @EscrowHandler method for the type 'Refunded'"))
        .anyMatch(it -> it.contains("at $.cents: a Long cannot hold") && !it.contains("19.90"));
  }

  @Test
  void eachOfThemHasAllItsAttempts(EscrowServer server, TestClock clock, CapturedOutput log) {
    messages.to("cakes").keys("order-7").send("a tart");
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> {
          clock.advance(Duration.ofMinutes(30));
          return !server.topic("%DLQ%oven-dead-letters").messages().isEmpty();
        });

    for (String group : List.of("oven", "oven-dead-letters")) {
      assertThat(oven.failures)
          .filteredOn(failure -> failure.group().equals(group))
          .extracting(FailedDelivery::attempt)
          .containsExactlyElementsOf(IntStream.rangeClosed(1, 16).boxed().toList());
    }
    assertThat(oven.failures.getLast().failure()).hasMessage("no room for a tart of cakes");
    assertThat(oven.failures.getLast().message().getProperty("EMQ_EXCEPTION_MESSAGE"))
        .isEqualTo("a tart burns");
    assertThat(log).contains("of topic cakes with the keys order-7, attempt 16 of 16: DEAD_LETTER");
  }
}
