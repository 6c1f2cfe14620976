package io.escrowmq.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Interceptors and failures between a command and its reply. */
final class CommandProcessorTest {
  private static final CommandProcessor.Handler FAILING =
      _ -> {
        throw new ExceptionInInitializerError(new ArithmeticException("by zero"));
      };

  private StepRetryPolicy policy = StepRetryPolicy.DEFAULT;
  private String attempt = ",\"attempt\":1";

  private String reply(CommandProcessor.Handler handler, StepInterceptor... interceptors) {
    String body =
        "{\"saga\":\"s\",\"key\":\"k\",\"step\":\"pay\",\"action\":\"do\",\"token\":\"t\"%s}"
            .formatted(attempt);
    JsonMembers command = JsonMembers.of(body);
    List<String> replies = new ArrayList<>();
    new CommandProcessor(handler, policy, List.of(interceptors))
        .process(
            Received.of(Outgoing.to("pay", body).property("tenant", "north"), 1),
            command,
            reply -> replies.add(Thread.interrupted() ? "interrupted" : reply.to(command)));
    assertThat(replies).hasSize(1);
    return replies.getFirst();
  }

  @Test
  void anErrorIsAFailureWithItsRootCause() {
    assertThat(reply(FAILING)).contains("\"failed\"", "ExceptionInInitializerError", "by zero");
  }

  @Test
  void theInterruptFlagOfAStepDoesNotReachTheSend() {
    CommandProcessor.Handler interrupted =
        _ -> {
          Thread.currentThread().interrupt();
          throw new IllegalStateException("stopped");
        };

    assertThat(reply(interrupted)).contains("stopped");
  }

  @Test
  void theLastBackOffAppliesToAllLaterAttempts() {
    policy = policy.backOff(Duration.ofSeconds(2), Duration.ofSeconds(7));
    assertThat(reply(FAILING)).contains("\"retryAfterMs\":2000");
    attempt = ",\"attempt\":9";
    assertThat(reply(FAILING)).contains("\"retryAfterMs\":7000");
    attempt = "";
    assertThat(reply(FAILING)).contains("upgrade the server").doesNotContain("retryAfterMs");
  }

  @Test
  void aFailedRecheckDoesNotAskForANewerServer() {
    policy = policy.attempts(1).backOff(Duration.ofSeconds(2));
    attempt = ",\"answer\":1";

    assertThat(reply(FAILING)).contains("\"failed\"", "by zero").doesNotContain("upgrade");
  }

  @Test
  void interceptorsSeeTheHeadersAndTheResultInTheirOrder() {
    List<String> seen = new ArrayList<>();

    reply(
        _ -> StepReply.refused("\"no\"", false),
        (command, next) -> seen.add(command.step() + " " + next.call()),
        (command, next) ->
            seen.add(command.message().property("tenant").get() + " " + next.call()));

    assertThat(seen).containsExactly("north REFUSED", "pay REFUSED");
  }

  @Test
  void anInterceptorCannotSkipAStepNorChangeItsOutcome() {
    List<Throwable> swallowed = new ArrayList<>();
    StepInterceptor swallowing = (_, next) -> swallowed.add(catchThrowable(next::call));
    StepInterceptor failingAfterwards =
        (_, next) -> {
          throw new IllegalStateException("after " + next.call());
        };

    assertThat(reply(_ -> StepReply.DONE, (_, _) -> {})).contains("cannot be skipped");
    assertThat(reply(FAILING, swallowing)).contains("by zero");
    assertThat(swallowed).singleElement().isInstanceOf(ExceptionInInitializerError.class);
    assertThat(reply(_ -> StepReply.DONE, failingAfterwards)).contains("\"done\"");
  }
}
