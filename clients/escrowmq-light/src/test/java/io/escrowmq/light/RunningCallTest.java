package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.RunningCall;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An aborted call never commits, and a commit is never aborted. */
@Timeout(60)
final class RunningCallTest {

  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final CallAbortedException shutdown = new CallAbortedException("shutdown", false);
  private final ManualClock clock = new ManualClock();
  private final RunningCall call = new RunningCall(clock, MINUTE);
  private final List<String> events = new CopyOnWriteArrayList<>();

  @Test
  void theTransactionIsAbortedBeforeTheInterruptAndASwallowedInterruptIsNoSuccess() {
    Throwable failure =
        call.run(() -> {
          call.onAbort(_ -> events.add("finished transaction")).close();
          RunningCall.current().orElseThrow().onAbort(_ -> events.add("open transaction"));
          call.abort(shutdown);
          try {
            new CountDownLatch(1).await();
          } catch (InterruptedException e) {
            events.add("interrupt");
          }
        });

    assertThat(failure).isSameAs(shutdown);
    assertThat(events).containsExactly("open transaction", "interrupt");
    assertThatThrownBy(call::beforeCommit).isSameAs(shutdown);
    assertThat(RunningCall.current()).isEmpty();
  }

  @Test
  void aTimeoutDuringTheLastCommitIsNoFailure() {
    Throwable failure =
        call.run(() -> {
          call.limitTo(MINUTE);
          call.beforeCommit();
          clock.advance(MINUTE);
          call.abortIfOverdue(clock.nanos());
          call.afterCommit();
        });

    assertThat(failure).isNull();
  }

  @Test
  void anAbortDuringACommitForbidsTheNextCommit() {
    Throwable failure =
        call.run(() -> {
          call.beforeCommit();
          call.abort(shutdown);
          call.afterCommit();
          events.add("first");
          call.beforeCommit();
          events.add("second");
        });

    assertThat(failure).isSameAs(shutdown);
    assertThat(events).containsExactly("first");
  }
}
