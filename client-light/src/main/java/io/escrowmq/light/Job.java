package io.escrowmq.light;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Messages that one thread works on, one call of the listener after the other: a single one, a
 * batch, or all that a queue gave in order. One thread at a time.
 */
final class Job {

  private static final Logger log = LoggerFactory.getLogger(Job.class);

  /** To a broker 0 would mean the pause of the group's retry policy. */
  private static final Duration AT_ONCE = Duration.ofMillis(1);

  private final Workers workers;
  private final Delivery delivery;
  private final List<Lease> leases;
  private int next;
  private int batch;

  /** Of the next message, here. */
  private int failures;

  private long resumeNanos;

  Job(Workers workers, Delivery delivery, List<Lease> leases, int batch) {
    this.workers = workers;
    this.delivery = delivery;
    this.leases = leases;
    this.batch = batch;
  }

  int remaining() {
    return leases.size() - next;
  }

  /** True when its pause has ended. A pause is no hanging, however long it is. */
  boolean isDue(long nowNanos) {
    delivery.progressed(nowNanos);
    return nowNanos - resumeNanos >= 0;
  }

  /** Works until nothing remains, or a message in order has to wait for its next attempt. */
  void run() {
    boolean goesOn = true;
    while (goesOn && remaining() > 0) {
      List<Lease> some = leases.subList(next, next + Math.min(batch, remaining()));
      if (workers.isAbandoned() || (failures > 0 && workers.isClosing())) {
        end(remaining(), lease -> lease.giveBack(AT_ONCE));
      } else if (some.stream().allMatch(Lease::isValid)) {
        goesOn = work(some);
      } else {
        log.warn(
            "{} leaves {} messages to come again: their lease has ended", workers, remaining());
        end(remaining(), Lease::drop);
      }
    }
  }

  private boolean work(List<Lease> some) {
    List<Received> messages = new ArrayList<>(some.size());
    some.forEach(lease -> messages.add(workers.received(lease, failures)));
    Throwable failure = workers.call(messages, delivery);
    if (failure == null) {
      failures = 0;
      boolean comesAgain = !some.stream().allMatch(Lease::isValid);
      end(some.size(), Lease::acknowledge);
      if (comesAgain && workers.listening().isOrdered()) {
        end(remaining(), Lease::drop); // so that they come behind it
      }
      return true;
    }
    if (some.size() > 1) {
      log.warn(
          "{} failed on {} messages at once, and gets them one by one",
          workers,
          some.size(),
          failure);
      batch = 1;
      return true;
    }
    Received message = messages.get(0);
    Duration pause = workers.listening().pauseAfter(message.attempt());
    log.warn("{} failed on {}, attempt {}", workers, message, message.attempt(), failure);
    if (!workers.listening().isOrdered()) {
      end(1, lease -> lease.giveBack(pause));
      return true;
    }
    failures++;
    resumeNanos = System.nanoTime() + pause.toNanos();
    return workers.isClosing();
  }

  private void end(int count, Consumer<Lease> how) {
    for (int i = 0; i < count; i++) {
      how.accept(leases.get(next++));
      workers.ended(delivery);
    }
  }
}
