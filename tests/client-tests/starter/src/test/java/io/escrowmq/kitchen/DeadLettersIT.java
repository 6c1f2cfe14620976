package io.escrowmq.kitchen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spring.EscrowDeadLetters;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.FailedDelivery;
import io.escrowmq.spring.ListenerErrorHandler;
import io.escrowmq.spring.NextStep;
import io.escrowmq.test.EscrowServer;
import io.escrowmq.test.EscrowTest;
import io.escrowmq.test.TestClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.test.annotation.DirtiesContext;

/** A message on which a listener fails, and then the method for its dead letters. */
@EscrowTest
@DirtiesContext
@SpringBootTest(classes = DeadLettersIT.Oven.class, properties = "spring.application.name=oven")
@ExtendWith(OutputCaptureExtension.class)
class DeadLettersIT {

  @Autowired private Oven oven;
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
    assertThat(log).contains("of topic cakes with the keys order-7, attempt 16 of 16: DEAD_LETTER");
  }
}
