package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles an event or a timer that has failed three times. Not thread-safe. */
final class PoisonPillHandler {
  private static final Logger log = LoggerFactory.getLogger(PoisonPillHandler.class);
  private static final int MAX_CAUSE_LENGTH = 1_000;

  /** The maximum size that the broker adds to a dead letter. */
  private static final int DEAD_LETTER_OVERHEAD_BYTES = 34 << 10;

  private final InstanceSettings settings;
  private final String application;

  /** The steps for which a failure has been logged. Further failures are only counted. */
  private final Set<String> loggedSteps = new HashSet<>();

  PoisonPillHandler(InstanceSettings settings, String application) {
    this.settings = settings;
    this.application = application;
  }

  /**
   * Skips an event or turns it into a dead letter, if the settings or an operator's skip request
   * allow it.
   *
   * @param letter builds the dead letter from the cause; returns empty if the event cannot have one
   * @param bodyBytes the size of the input message's body if the broker copies that body into the
   *     dead letter, or else 0
   * @return false if the task must be parked
   */
  boolean skipOrDeadLetter(
      CommitBatch commitBatch,
      ActiveTask task,
      String origin,
      CommitBatch.Failure failure,
      Function<String, Optional<Commit.Letter>> letter,
      int bodyBytes) {
    if (task.current.skip.equals(origin)) {
      task.current.skip = "";
    } else if (settings.poisonPolicy() != InstanceSettings.PoisonPolicy.SKIP) {
      Optional<Commit.Letter> kept =
          settings.poisonPolicy() == InstanceSettings.PoisonPolicy.DEAD_LETTER
              ? letter.apply(describe(failure.cause()))
              : Optional.empty();
      if (kept.isEmpty()) {
        return false;
      }
      commitBatch.outputBuffer.add(
          kept.get(),
          Math.min(
              CommitBatch.MAX_EVENT_BYTES,
              bodyBytes + kept.get().body().length + DEAD_LETTER_OVERHEAD_BYTES));
    }
    count(task, origin, failure);
    return true;
  }

  /**
   * Counts the failed results of the last event or timer, which {@code isolateFailures} has skipped
   * or turned into dead letters.
   */
  void countFailedResults(
      CommitBatch commitBatch, ActiveTask task, RepartitionedEvent.Origin origin) {
    for (CommitBatch.Failure failure : commitBatch.outputBuffer.drainFailures()) {
      count(task, origin.toString(), failure);
    }
  }

  private void count(ActiveTask task, String origin, CommitBatch.Failure failure) {
    task.current.failed++;
    if (loggedSteps.add(failure.step())) {
      log.warn(
          "{} skipped or dead-lettered a failing event in step {}, from {}; further"
              + " failures in this step are only counted",
          application,
          failure.step(),
          origin,
          failure.cause());
    }
  }

  void park(ActiveTask task, String origin, CommitBatch.Failure failure) {
    task.current.stop =
        new TaskRow.Stop(
            failure.step(), origin, describe(failure.cause()), settings.clock().millis());
    log.error(
        "{} parked task {} in step {}, at {}. The task processes no events until you run:"
            + " ./mq streams resume {}",
        application,
        task.name(),
        failure.step(),
        origin,
        application,
        failure.cause());
  }

  /**
   * Describes the failure in one line, with its cause and the application's stack frame that threw
   * it.
   */
  static String describe(Throwable failure) {
    StringBuilder text = new StringBuilder(failure.toString());
    if (failure.getCause() != null) {
      text.append("; caused by ").append(failure.getCause());
    }
    text.setLength(Math.min(text.length(), MAX_CAUSE_LENGTH));
    Stream.of(failure.getStackTrace())
        .filter(it ->
            !it.getClassName()
                .matches(
                    "(java|jdk|sun|tools\\.jackson|com\\.fasterxml|io\\.escrowmq\\.streams)\\..*"))
        .findFirst()
        .ifPresent(it -> text.append(", at ").append(it));
    return text.toString().replaceAll("\\p{Cntrl}+", " ");
  }
}
