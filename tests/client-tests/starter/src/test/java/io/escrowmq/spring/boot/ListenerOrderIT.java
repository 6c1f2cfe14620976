package io.escrowmq.spring.boot;

import static io.escrowmq.spring.boot.ListenerApplications.application;
import static io.escrowmq.spring.boot.ListenerApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.RetryAfter;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.StepCall;
import io.escrowmq.spring.EscrowDeadLetters;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.NextStep;
import io.escrowmq.spring.ReceiveError;
import io.escrowmq.spring.ReceiveErrorHandler;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.TestServer;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;

/** Each key keeps its order, and a failing message or dependency costs no more than it must. */
@ExtendWith(TestServer.class)
final class ListenerOrderIT {

  private static final Duration MINUTE = Duration.ofMinutes(1);

  /** Receives texts such as "a1", whose first letter is the ordering key. */
  abstract static class Cards {
    final List<String> done = new CopyOnWriteArrayList<>();
    final List<String> failures = new CopyOnWriteArrayList<>();
    volatile boolean broken = true;

    void book(String text) {
      if (broken && text.equals("a1")) {
        failures.add(text);
        throw new IllegalStateException("the card is unknown");
      }
      done.add(text);
    }
  }

  static class Plain extends Cards {
    @EscrowListener(topic = "${name}", group = "${name}", backOff = "1s")
    void on(String text) {
      book(text);
    }
  }

  static class Ordered extends Cards {
    @EscrowListener(topic = "${name}", group = "${name}", ordered = true)
    void on(String text) {
      book(text);
    }
  }

  static class Batches extends Cards {
    @EscrowListener(topic = "${name}", group = "${name}", batch = 10, backOff = "1s")
    void on(List<String> texts) {
      texts.stream().filter(it -> broken && it.equals("a1")).forEach(this::book);
      done.addAll(texts);
    }
  }

  static class GivesUp extends Cards {
    @EscrowListener(topic = "${name}", group = "${name}", notRetried = IllegalStateException.class)
    void on(String text) {
      book(text);
    }
  }

  static class GivesUpAndWaits extends Cards {
    @EscrowListener(topic = "${name}", group = "${name}", attempts = 1, keyWaits = true)
    void on(String text) {
      book(text);
    }
  }

  private static String nameOf(Class<?> listener) {
    return "order_" + listener.getSimpleName().toLowerCase(Locale.ROOT);
  }

  private static void send(ApplicationContext context, String... texts) {
    String topic = context.getEnvironment().getRequiredProperty("name");
    for (String text : texts) {
      context.getBean(EscrowTemplate.class).to(topic).orderingKey(text.substring(0, 1)).send(text);
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Plain.class, Ordered.class, Batches.class})
  void aFailingMessageHoldsBackOnlyItsKeyAndIsShown(Class<?> listener, TestServer.Running running) {
    String name = nameOf(listener);
    application(running, name, listener)
        .run(context -> {
          Cards cards = context.getBean(Cards.class);
          send(context, "a1", "b1", "a2", "b2", "a3", "b3");

          eventually().until(() -> cards.done.size() >= 3);
          eventually()
              .until(() ->
                  running
                      .server()
                      .get("/api/v1/messages/" + name + "/0/0/life")
                      .contains("the card is unknown"));
          assertThat(cards.done).containsExactly("b1", "b2", "b3");
          cards.broken = false;

          eventually().until(() -> cards.done.size() >= 6);
          assertThat(cards.done).containsExactly("b1", "b2", "b3", "a1", "a2", "a3");
        });
  }

  @ParameterizedTest
  @ValueSource(classes = {Plain.class, GivesUpAndWaits.class})
  void aKeyWaitsUntilItsDeadLetterIsResent(Class<?> listener, TestServer.Running running) {
    String name = nameOf(listener) + "_dead";
    String letters = "/api/v1/dead-letters/" + name;
    application(running, name, listener)
        .withPropertyValues("escrowmq.client.listener.attempts=1")
        .run(context -> {
          Cards cards = context.getBean(Cards.class);
          send(context, "a1", "a2");
          eventually().until(() -> running.server().get(letters).contains("the card is unknown"));
          send(context, "a3", "b1");

          eventually().until(() -> cards.done.contains("b1"));
          assertThat(cards.done).containsExactly("b1");
          cards.broken = false;
          running.server().request("POST", letters + "/resends", "{\"all\":{}}");

          eventually().until(() -> cards.done.size() >= 4);
          assertThat(cards.done).containsExactly("b1", "a1", "a2", "a3");
        });
  }

  @Test
  void aKeyContinuesAfterTheListenerHasGivenUp(TestServer.Running running) {
    application(running, nameOf(GivesUp.class), GivesUp.class)
        .run(context -> {
          Cards cards = context.getBean(Cards.class);
          send(context, "a1", "a2", "a3");

          eventually().until(() -> cards.done.size() >= 2);
          assertThat(cards.done).containsExactly("a2", "a3");
          assertThat(cards.failures).hasSize(1);
        });
  }

  static class SlowDeadLetters extends GivesUp implements ReceiveErrorHandler {
    final List<Integer> attempts = new CopyOnWriteArrayList<>();

    /** The first call leases the letter, as a long call would. */
    @EscrowDeadLetters(of = "${name}")
    void onLetter(String text) {
      done.add(text);
      throw done.size() == 1 ? new RetryAfter(Duration.ofMillis(1)) : new ArithmeticException();
    }

    @Override
    public NextStep handle(ReceiveError error) {
      attempts.add(error.attempt());
      return error.usual();
    }
  }

  @Test
  @Tag("campaign")
  void theAttemptsAtALeasedDeadLetterAreCounted(TestServer.Running running) {
    application(running, "order_letters", SlowDeadLetters.class)
        .run(context -> {
          List<Integer> attempts = context.getBean(SlowDeadLetters.class).attempts;
          send(context, "a1");

          eventually().until(() -> attempts.size() >= 3);
          assertThat(attempts).startsWith(1, 1, 2);
        });
  }

  static class Slow {
    final List<String> calls = new CopyOnWriteArrayList<>();
    final CountDownLatch proceed = new CountDownLatch(1);

    @EscrowListener(topic = "${name}", group = "${name}", once = false)
    void on(String text) throws InterruptedException {
      calls.add(text);
      if (text.equals("a1")) {
        proceed.await();
      }
    }
  }

  @Test
  void theNextOwnerOfAQueueNeitherRepeatsNorOvertakesARunningCall(TestServer.Running running) {
    var application = application(running, "order_handover", Slow.class);
    application.run(first -> {
      Slow leaving = first.getBean(Slow.class);
      send(first, "a1", "a2");
      eventually().until(() -> !leaving.calls.isEmpty());
      first.getBean(EscrowListeners.class).pause("order_handover");

      application.run(second -> {
        Slow joining = second.getBean(Slow.class);
        try {
          send(second, "b1");
          eventually().until(() -> !joining.calls.isEmpty());
          assertThat(joining.calls).containsExactly("b1");
        } finally {
          leaving.proceed.countDown();
          joining.proceed.countDown();
        }
        eventually().until(() -> joining.calls.size() >= 2);
        assertThat(joining.calls).containsExactly("b1", "a2");
        assertThat(leaving.calls).containsExactly("a1");
      });
    });
  }

  static class Provider {
    final List<String> calls = new CopyOnWriteArrayList<>();
    volatile boolean down;

    @EscrowListener(
        topic = "${name}",
        group = "${name}",
        attempts = 1,
        rate = "50/s",
        pauseOn = ConnectException.class)
    void on(String text, IncomingMessage message) throws ConnectException {
      call(text, message.attempt());
    }

    @SagaStep(
        value = "order_charge",
        undo = SagaStep.Undoing.NOTHING,
        attempts = 1,
        rate = "50/s",
        pauseOn = ConnectException.class)
    void charge(String text, StepCall call) throws ConnectException {
      call(text, call.attempt());
    }

    private void call(String text, int attempt) throws ConnectException {
      if (down) {
        throw new ConnectException("the provider is down");
      }
      String call = text + " attempt " + attempt;
      boolean first = !calls.contains(call);
      calls.add(call);
      if (first && text.endsWith("busy")) {
        throw new RetryAfter(
            text.equals("very busy") ? Duration.ofHours(1) : Duration.ofMillis(50));
      }
    }
  }

  @Test
  void aBusyOrAbsentProviderCostsListenersAndStepsNoAttempt(TestServer.Running running) {
    Saga<String> saga = Saga.of("order_saga", String.class).step("order_charge", it -> it);
    Saga<String> hasty =
        Saga.of("order_hasty", String.class)
            .step("order_charge", it -> it)
            .within(Duration.ofSeconds(1));
    application(running, "order_provider", Provider.class)
        .run(context -> {
          Provider provider = context.getBean(Provider.class);
          Sagas sagas = context.getBean(Sagas.class);
          send(context, "a busy", "a2");
          assertThat(sagas.startAndAwait(saga, "1", "step busy", MINUTE).map(SagaEnd::complete))
              .contains(true);
          eventually().until(() -> provider.calls.contains("a2 attempt 1"));
          assertThat(provider.calls)
              .hasSize(5)
              .containsSubsequence("a busy attempt 1", "a busy attempt 1", "a2 attempt 1")
              .containsSubsequence("step busy attempt 1", "step busy attempt 1");
          assertThat(sagas.startAndAwait(hasty, "2", "very busy", MINUTE).orElseThrow().reason())
              .contains("time limit");

          provider.down = true;
          send(context, "b1");
          sagas.start(saga, "3", "step");
          eventually()
              .untilAsserted(() ->
                  assertThat(ApplicationHealth.statesOf(context))
                      .hasSize(2)
                      .allMatch(it -> it.waiting().contains("the provider is down")));
          ApplicationHealth health = ApplicationHealth.of(context);
          assertThat(health.status()).isEqualTo("DEGRADED");
          assertThat(health.details().get("waiting")).asString().contains("step order_charge");
          provider.down = false;

          eventually()
              .until(() -> provider.calls.containsAll(List.of("b1 attempt 1", "step attempt 1")));
          assertThat(sagas.awaitEnd(saga, "3", MINUTE).map(SagaEnd::complete)).contains(true);
        });
  }
}
