package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.saga.CancelResult;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.SagaKeyConflictException;
import io.escrowmq.saga.SagaState;
import io.escrowmq.saga.StepRefused;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.TestServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** An application that awaits, queries and cancels its sagas. */
@ExtendWith({TestServer.class, OutputCaptureExtension.class})
class SagaResultsIT {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Saga<Integer> QUOTE =
      Saga.of("quote", Integer.class).step("quote-price", Quantity::new);

  record Quantity(int pieces) {}

  record Price(long cents) {}

  static class Shop {
    private final List<SagaEnd> ends = new CopyOnWriteArrayList<>();

    @SagaStep(value = "quote-price", undo = SagaStep.Undoing.NOTHING)
    Price price(Quantity quantity) {
      if (quantity.pieces() == 0) {
        throw new StepRefused("nothing ordered");
      }
      if (quantity.pieces() < 0) {
        throw new IllegalStateException("no price yet");
      }
      return new Price(100L * quantity.pieces());
    }

    @EscrowListener(topic = "quote-ended", group = "quotes")
    void ended(SagaEnd end) {
      ends.add(end);
    }
  }

  @Test
  void anApplicationLearnsTheOutcomeUnderAnyNamingStrategy(
      TestServer.Running server, CapturedOutput output) {
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscrowAutoConfiguration.class,
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=" + server.address(),
            "escrowmq.client.group=quotes",
            "escrowmq.client.send.without-transaction=direct")
        .withBean(
            JsonMapper.class,
            () ->
                JsonMapper.builder()
                    .propertyNamingStrategy(PropertyNamingStrategies.UPPER_CAMEL_CASE)
                    .build())
        .withUserConfiguration(Shop.class)
        .run(context -> {
          Sagas sagas = context.getBean(Sagas.class);
          awaitsAndRepeats(sagas, context.getBean(Shop.class).ends);
          awaitsAfterATransaction(
              sagas, new TransactionTemplate(context.getBean(PlatformTransactionManager.class)));
          cancels(sagas);

          sagas.start(Saga.of("constant", Integer.class).step("later", (it, done) -> it), "k", 1);
          assertThat(output).contains("Saga constant has a function with two parameters");
        });
  }

  private static void awaitsAndRepeats(Sagas sagas, List<SagaEnd> ends) {
    assertThat(sagas.state(QUOTE, "q-1")).isEmpty();
    SagaEnd end = sagas.startAndAwait(QUOTE, "q-1", 3, MINUTE).orElseThrow();
    assertThat(List.of(end.complete(), end.repeated())).containsExactly(true, false);
    assertThat(sagas.answers(end).get("quote-price", Price.class)).isEqualTo(new Price(300));

    assertThat(sagas.startAndAwait(QUOTE, "q-1", 3, MINUTE).orElseThrow().repeated()).isTrue();
    assertThatThrownBy(() -> sagas.startAndAwait(QUOTE, "q-1", 4, MINUTE))
        .isInstanceOf(SagaKeyConflictException.class)
        .hasMessageContaining("q-1");
    assertThat(sagas.cancel(QUOTE, "q-1", "no time")).isEqualTo(CancelResult.TOO_LATE);

    sagas.start(QUOTE, "q-1", 3);
    assertThat(sagas.awaitEnd(QUOTE, "q-1", MINUTE)).contains(end);
    // This key has the hash code of the first, so its end marks the end of their queue.
    sagas.start(QUOTE, "q,P", 3);
    await().atMost(MINUTE).until(() -> ends.stream().anyMatch(it -> it.key().equals("q,P")));
    await().atMost(MINUTE).until(() -> ends.contains(end));
    assertThat(ends).hasSize(2).noneMatch(SagaEnd::repeated);
    assertThat(ends).map(SagaEnd::details).allMatch(it -> it.answers().containsKey("quote-price"));
  }

  private static void awaitsAfterATransaction(Sagas sagas, TransactionTemplate transactions) {
    transactions.executeWithoutResult(status -> {
      sagas.start(QUOTE, "q-2", 0);
      assertThatThrownBy(() -> sagas.awaitEnd(QUOTE, "q-2", MINUTE))
          .hasMessageContaining("within a transaction");
    });
    assertThat(sagas.awaitEnd(QUOTE, "q-2", MINUTE))
        .contains(new SagaEnd("quote", "q-2", false, "quote-price", "nothing ordered"));
  }

  private static void cancels(Sagas sagas) {
    assertThat(sagas.startAndAwait(QUOTE, "q-3", -1, Duration.ofMillis(50))).isEmpty();
    assertThat(sagas.state(QUOTE, "q-3").orElseThrow())
        .extracting(SagaState::status, SagaState::ended, it -> it.steps().get(0).state())
        .containsExactly(SagaState.Status.RUNNING, false, "doing");

    assertThat(sagas.cancel(QUOTE, "q-3", "no time")).isEqualTo(CancelResult.ACCEPTED);
    assertThat(sagas.awaitEnd(QUOTE, "q-3", MINUTE))
        .contains(
            new SagaEnd(
                "quote", "q-3", SagaEnd.Cause.CANCELLED, "quote-price", "cancelled: no time"));
  }
}
