package io.escrowmq.bakery;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.saga.Saga;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.test.EscrowTest;
import io.escrowmq.test.TestSteps;
import java.math.BigDecimal;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;

/** Jackson 2 reads a missing or null number as 0 and cuts fractions; no step sees such a value. */
@EscrowTest
@SpringBootTest(
    classes = StrictStepsIT.Till.class,
    properties = {
      "spring.application.name=till",
      "spring.sql.init.mode=never",
      "escrowmq.client.send.without-transaction=outbox"
    })
@Tag("campaign")
final class StrictStepsIT {
  @Autowired private Sagas sagas;

  record Debit(String iban, long cents) {}

  record Unpriced(String iban, Long cents) {}

  @EnableAutoConfiguration
  static class Till {
    @SagaStep(value = "debit", undo = SagaStep.Undoing.NOTHING, attempts = 1)
    void debit(Debit debit) {}
  }

  @Test
  void commandsAreReadStrictly(TestSteps steps) {
    Saga<Object> sale = Saga.of("sale", Object.class).step("debit", it -> it);
    Map<String, Object> wrong =
        Map.of(
            "[cents] are required", Map.of("iban", "a", "amount", 5),
            "cannot hold the value", Map.of("iban", "a", "cents", new BigDecimal("19.90")),
            "does not fit the type long", new Unpriced("a", null));

    sagas.start(sale, "right", Map.of("iban", "a", "cents", 5, "note", "x"));
    wrong.forEach((cause, command) -> sagas.start(sale, cause.replace(' ', '-'), command));

    steps.saga("sale", "right").endsComplete();
    for (String cause : wrong.keySet()) {
      assertThat(steps.saga("sale", cause.replace(' ', '-')).endsUndone().reason()).contains(cause);
    }
  }
}
