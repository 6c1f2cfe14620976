package io.escrowmq.spring.boot;

import static io.escrowmq.spring.SagaStep.Undoing.IMPOSSIBLE;
import static io.escrowmq.spring.SagaStep.Undoing.NOTHING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.StepCall;
import io.escrowmq.saga.StepRefused;
import io.escrowmq.spring.Confirm;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.ReceiveInterceptor;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.SendInterceptor;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.Undo;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.MDC;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

/** Context, retries, connections and shutdown of the methods of saga steps. */
@ExtendWith(TestServer.class)
class StepRuntimeIT {
  private static ApplicationContextRunner application(String server, Class<?> steps) {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscrowAutoConfiguration.class,
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=" + server,
            "escrowmq.client.group=runtime",
            "escrowmq.client.send.without-transaction=outbox")
        .withUserConfiguration(steps);
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(1)).until(condition);
  }

  static class Observed {
    private final ThreadLocal<String> tenant = new ThreadLocal<>();
    private final Queue<String> calls = new ConcurrentLinkedQueue<>();
    private final Queue<String> observations = new ConcurrentLinkedQueue<>();

    @Bean
    SendInterceptor headers() {
      return (message, payload) -> message.header("tenant", "north").header("traceparent", "00-1");
    }

    @Bean
    ReceiveInterceptor tenants() {
      return (group, messages, next) -> {
        tenant.set(messages.get(0).header("tenant").orElseThrow());
        try {
          return next.call();
        } finally {
          tenant.remove();
        }
      };
    }

    @Bean
    ObservationRegistry registry() {
      ObservationRegistry registry = ObservationRegistry.create();
      registry
          .observationConfig()
          .observationHandler(
              new ObservationHandler<ReceiverContext<Object>>() {
                @Override
                public boolean supportsContext(Observation.Context context) {
                  return context instanceof ReceiverContext;
                }

                @Override
                public void onStop(ReceiverContext<Object> context) {
                  observations.add(
                      String.join(
                          " ",
                          context.getContextualName(),
                          context.getLowCardinalityKeyValue("outcome").getValue(),
                          context.getGetter().get(context.getCarrier(), "traceparent")));
                }
              });
      return registry;
    }

    private void note(String method) {
      calls.add(method + " " + tenant.get() + " " + MDC.get("sagaKey"));
    }

    @SagaStep("pack")
    void pack() {
      note("pack");
    }

    @Undo("pack")
    void unpack() {
      note("unpack");
    }

    @Confirm("pack")
    void seal() {
      note("seal");
    }

    @SagaStep(value = "ship", undo = IMPOSSIBLE)
    void ship(String item) {
      if (item.equals("piano")) {
        throw new CompletionException(new StepRefused("too heavy"));
      }
    }
  }

  @Test
  void stepsUndosAndConfirmationsHaveTheContextOfTheStart(TestServer.Running server) {
    Saga<String> parcel =
        Saga.of("parcel", String.class).step("pack", it -> it).pivot("ship", it -> it);
    application(server.address(), Observed.class)
        .run(context -> {
          Observed observed = context.getBean(Observed.class);
          context.getBean(Sagas.class).start(parcel, "a", "book");
          context.getBean(Sagas.class).start(parcel, "b", "piano");

          List<String> expected =
              List.of(
                  "pack do done 00-1",
                  "ship do done 00-1",
                  "pack confirm done 00-1",
                  "ship do refused 00-1",
                  "pack undo done 00-1");
          until(() -> observed.observations.containsAll(expected));
          assertThat(observed.calls)
              .containsExactlyInAnyOrder(
                  "pack north a", "seal north a", "pack north b", "unpack north b");
        });
  }

  sealed interface Ticket {}

  record Seat(int row) implements Ticket {}

  static class Failing {
    private final Map<String, SagaEnd> ends = new ConcurrentHashMap<>();
    private final Queue<String> calls = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<String> provider = new CompletableFuture<>();

    /** No JSON library can read this reply, and the undo does not take it as a parameter. */
    @SagaStep("seat")
    Ticket seat(String fate) {
      return new Seat(1);
    }

    @Undo("seat")
    void free(String fate) {
      calls.add("free " + fate);
    }

    @SagaStep(
        value = "board",
        undo = IMPOSSIBLE,
        attemptsString = "${board.attempts:2}",
        backOff = "50ms",
        attemptTimeout = "1s")
    void board(String fate, StepCall call) {
      calls.add(fate + " " + call.attempt());
      if (fate.equals("hangs") && call.attempt() == 1) {
        provider.join(); // ignores the interrupt
      }
      throw new NoClassDefFoundError("Gate");
    }

    @EscrowListener(topic = "flight-ended", group = "flights-ended")
    void ended(SagaEnd end) {
      ends.put(end.key(), end);
    }
  }

  /** On PostgreSQL, the second attempt needs the lock that the hanging attempt has taken. */
  @Test
  void attemptsRunOutEvenIfOneHangs(TestServer.Running server) {
    Saga<String> flight =
        Saga.of("flight", String.class).step("seat", it -> it).pivot("board", it -> it);
    String _ = server.postgres().url("flight_tables"); // creates the schema
    application(server.address(), Failing.class)
        .withPropertyValues(
            "spring.datasource.url=" + server.postgres().url("flights"),
            "escrowmq.client.schema=flight_tables",
            "escrowmq.client.create-tables=always")
        .run(context -> {
          Failing failing = context.getBean(Failing.class);
          try {
            context.getBean(Sagas.class).start(flight, "hangs", "hangs");
            until(() -> failing.ends.containsKey("hangs"));
          } finally {
            failing.provider.complete("late");
          }
          assertThat(failing.ends.get("hangs").reason())
              .isEqualTo("attempt 2 of 2 failed: java.lang.NoClassDefFoundError: Gate");
          assertThat(failing.calls).containsExactly("hangs 1", "hangs 2", "free hangs");
        });
  }

  static class SlowProviders {
    private final AtomicInteger booking = new AtomicInteger();
    private final AtomicInteger notifying = new AtomicInteger();
    private final CountDownLatch provider = new CountDownLatch(1);
    private final CountDownLatch quick = new CountDownLatch(1);

    @SagaStep(value = "insure", outside = true, undo = NOTHING)
    void insure() throws InterruptedException {
      booking.incrementAndGet();
      provider.await();
    }

    @SagaStep(value = "notify", outside = true, transactional = false, undo = NOTHING)
    void sendNotice() throws InterruptedException {
      notifying.incrementAndGet();
      provider.await();
    }

    @SagaStep(value = "count", undo = NOTHING)
    void count() {
      quick.countDown();
    }
  }

  @Test
  void slowProvidersLeaveConnectionsForOtherWork(TestServer.Running server) {
    Saga<String> slow =
        Saga.of("slow", String.class).step("insure", it -> it).together("notify", it -> it);
    application(server.address(), SlowProviders.class)
        .withPropertyValues("spring.datasource.hikari.maximum-pool-size=4")
        .run(context -> {
          SlowProviders steps = context.getBean(SlowProviders.class);
          Sagas sagas = context.getBean(Sagas.class);
          try {
            for (int i = 0; i < 6; i++) {
              sagas.start(slow, "s-" + i, "x");
            }
            until(() -> steps.notifying.get() == 6 && steps.booking.get() >= 2);
            sagas.start(Saga.of("quick", String.class).step("count", it -> it), "q", "x");
            until(() -> steps.quick.getCount() == 0);
            assertThat(steps.booking).hasValue(2);
          } finally {
            steps.provider.countDown();
          }
          until(() -> steps.booking.get() == 6);
        });
  }

  static class Hanging {
    private final CountDownLatch called = new CountDownLatch(2);
    private final Queue<Long> interruptedAtNanos = new ConcurrentLinkedQueue<>();

    @SagaStep(value = "weigh", undo = NOTHING)
    void weigh() throws InterruptedException {
      hang();
    }

    @SagaStep(value = "label", undo = NOTHING)
    void label() throws InterruptedException {
      hang();
    }

    private void hang() throws InterruptedException {
      called.countDown();
      try {
        new CountDownLatch(1).await();
      } finally {
        interruptedAtNanos.add(System.nanoTime());
      }
    }
  }

  /** Waits for the whole grace period of 20 s. */
  @Test
  @Tag("campaign")
  void hangingStepsShareOneDeadline(TestServer.Running server) {
    Saga<String> hanging =
        Saga.of("hanging", String.class).step("weigh", it -> it).together("label", it -> it);
    application(server.address(), Hanging.class)
        .run(context -> {
          Hanging steps = context.getBean(Hanging.class);
          context.getBean(Sagas.class).start(hanging, "h", "x");
          until(() -> steps.called.getCount() == 0);

          context.close();

          List<Long> times = List.copyOf(steps.interruptedAtNanos);
          assertThat(Duration.ofNanos(times.get(1) - times.get(0)))
              .isLessThan(Duration.ofSeconds(15));
        });
  }

  static class UnfencedInside {
    @SagaStep(value = "a", undo = NOTHING, transactional = false)
    void step() {}
  }

  static class BareNumber {
    @SagaStep(value = "a", undo = NOTHING, attemptTimeout = "10")
    void step() {}
  }

  static class NoAttempt {
    @SagaStep(value = "a", undo = NOTHING, attempts = 0)
    void step() {}
  }

  @Test
  void attributesThatCannotBeHonouredStopTheStart() {
    Map.of(
            UnfencedInside.class, "add outside = true",
            BareNumber.class, "'10' has no unit",
            NoAttempt.class, "must be 1 or more")
        .forEach((bean, cause) ->
            application("127.0.0.1:1", bean)
                .run(context ->
                    assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(SetupException.class)
                        .hasMessageContaining(cause)));
  }
}
