package io.escrowmq.light;

import io.escrowmq.light.internal.DelayLevels;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes messages to the listener in consecutive calls on one thread. A job covers a single message, a batch or, for ordered consumption, all messages fetched from one queue. Accessed by one thread at a time.
 */
final class Job {

  private static final Logger log = LoggerFactory.getLogger(Job.class);

  /**
   * The backoff before a local retry of a message that the broker did not take back.
   */
  private static final Duration PAUSE_HERE = Duration.ofSeconds(5);

  private final Workers workers;
  private final Delivery delivery;
  private final List<Held> leases;
  private int next;
  private int batch;

  /**
   * The number of local failures of the next message.
   */
  private int failures;

  private long resumeNanos;

  Job(Workers workers, Delivery delivery, List<Held> leases, int batch) {
    this.workers = workers;
    this.delivery = delivery;
    this.leases = leases;
    this.batch = batch;
  }

  int remaining() {
    return leases.size() - next;
  }

  /**
   * Whether the backoff has elapsed or the next message is no longer valid. A backoff of any length does not count as a stall.
   */
  boolean isDue(long nowNanos) {
    delivery.progressed(nowNanos);
    return nowNanos - resumeNanos >= 0 || !leases.get(next).isValid();
  }

  /**
   * Processes messages until none remain or a message has to wait for a local retry.
   */
  void run() {
    boolean goesOn = true;
    while (goesOn && remaining() > 0) {
      List<Held> some = leases.subList(next, next + Math.min(batch, remaining()));
      if (workers.isAbandoned() || (failures > 0 && workers.isClosing())) {
        end(remaining(), Held::giveBack);
      } else if (some.stream().allMatch(Held::begin)) {
        goesOn = work(some);
      } else {
        if (workers.listening().pops()) {
          log.warn(
              "{} skips {} messages, which will be redelivered: their lease has ended", workers, remaining());
        }
        end(remaining(), Held::drop);
      }
    }
  }

  private boolean work(List<Held> some) {
    List<Received> messages = new ArrayList<>(some.size());
    some.forEach(lease -> messages.add(workers.received(lease, failures)));
    Throwable failure = workers.call(messages, delivery);
    if (failure == null) {
      failures = 0;
      boolean comesAgain = !some.stream().allMatch(Held::isValid);
      end(some.size(), Held::acknowledge);
      if (comesAgain && workers.listening().isOrdered()) {
        end(remaining(), Held::drop); // so that they are redelivered after it, in order
      }
      return true;
    }
    if (workers.isAbandoned()) { // the listener was interrupted, which is not a failure of the messages
      return true;
    }
    if (some.size() > 1) {
      log.warn(
          "{} failed on a batch of {} messages; retrying them one by one",
          workers,
          some.size(),
          failure);
      batch = 1;
      return true;
    }
    return failed(some.get(0), messages.get(0), failure);
  }

  private boolean failed(Held held, Received message, Throwable failure) {
    Listening listening = workers.listening();
    Verdict verdict = verdictOn(message, failure);
    int attempt = message.attempt();
    Optional<Duration> pause = verdict.pause().or(() -> listening.pauseAfter(attempt));
    boolean dead =
        verdict.kind() == Verdict.Kind.DEAD_LETTER
            || attempt >= listening.failures().attempts().orElse(Integer.MAX_VALUE);
    if (verdict.kind() == Verdict.Kind.DONE || (dead && buries(held, attempt))) {
      end(1, Held::acknowledge);
    } else if (dead) {
      return pause(PAUSE_HERE);
    } else if (listening.isOrdered()) {
      return pause(pause.orElseGet(() -> listening.usualPauseAfter(attempt)));
    } else if (held.retryLater(attempt, pause)) {
      end(1, ended -> {});
    } else {
      return pause(pause.orElse(PAUSE_HERE));
    }
    failures = 0;
    return true;
  }

  private boolean buries(Held held, int attempt) {
    return workers.listening().broadcasts() || workers.sendBack(held, DelayLevels.NEVER, attempt);
  }

  private Verdict verdictOn(Received message, Throwable failure) {
    Optional<FailureHandler> handler = workers.listening().failures().handler();
    try {
      if (handler.isPresent()) {
        return Objects.requireNonNull(
            handler.get().failed(message, failure), "the verdict is null");
      }
    } catch (RuntimeException | Error e) { // any exception from application code
      log.error("The failure handler of {} threw an exception", workers.listening(), e);
    }
    log.warn("{} failed on {}, attempt {}", workers, message, message.attempt(), failure);
    return workers.listening().broadcasts() ? Verdict.done() : Verdict.retry();
  }

  /**
   * Schedules a local retry of the next message.
   */
  private boolean pause(Duration time) {
    failures++;
    resumeNanos = workers.clock().nanos() + time.toNanos();
    return workers.isClosing();
  }

  private void end(int count, Consumer<Held> how) {
    for (int i = 0; i < count; i++) {
      how.accept(leases.get(next++));
      workers.ended(delivery);
    }
  }
}
