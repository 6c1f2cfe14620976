package io.escrowmq.samples.bank;

import io.escrowmq.samples.bank.contract.Transfer;
import io.escrowmq.samples.bank.credit.CreditObserver;
import io.escrowmq.samples.bank.debit.CheckObserver;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.apache.rocketmq.common.message.MessageClientIDSetter;

/**
 * Tracks the events that the two services have reported. Thread-safe. Used only for display and for
 * waiting: {@link MoneyAudit} verifies the money from the databases.
 */
final class TransferTracker implements CreditObserver, CheckObserver {
  private static final long POLL_INTERVAL_MS = 200;

  private final Set<String> open = new TreeSet<>();
  private final Set<String> sentByKilledInstance = new HashSet<>();
  private final Set<String> settledByCheckBack = new HashSet<>();
  private final Clock clock;
  private int total;
  private int attempted;
  private int duplicates;
  private final Set<String> delivered = new HashSet<>();
  private final List<Duration> failoverTimes = new ArrayList<>();
  private long killedMs;
  private long exitedMs = Long.MAX_VALUE;

  TransferTracker(List<PlannedTransfer> plan, Clock clock) {
    this.clock = clock;
    total = plan.size();
    for (PlannedTransfer planned : plan) {
      open.add(planned.transfer().id());
      if (planned.scenario().killsItsSender()) {
        sentByKilledInstance.add(planned.transfer().id());
      }
    }
  }

  /** Records when the leader was sent SIGKILL, and when its process had exited. */
  synchronized void killed(long killedAtMs, long exitedAtMs) {
    killedMs = killedAtMs;
    exitedMs = exitedAtMs;
  }

  /** Records that a server has stored the message of a transfer. */
  synchronized void accepted(String txId) {
    // The id contains the send time. A message sent before the kill may be reported after it, and
    // must not count.
    if (MessageClientIDSetter.getNearlyTimeFromID(txId).toInstant().toEpochMilli() > exitedMs) {
      failoverTimes.add(Duration.ofMillis(clock.millis() - killedMs));
      exitedMs = Long.MAX_VALUE;
      notifyAll();
    }
  }

  /** Returns, for each kill, the time until a server accepted a message sent after the kill. */
  synchronized List<Duration> failoverTimes() {
    return List.copyOf(failoverTimes);
  }

  /** Records that a sender has finished a transfer. */
  synchronized void attempted() {
    attempted++;
    notifyAll();
  }

  /** Records that a sender has rolled back a transfer without debiting. */
  synchronized void rolledBack(Transfer transfer) {
    open.remove(transfer.id());
    notifyAll();
  }

  @Override
  public synchronized void delivered(String txId) {
    delivered.add(txId);
  }

  /** Returns the ids of all messages that the credit side received. */
  synchronized Set<String> delivered() {
    return Set.copyOf(delivered);
  }

  @Override
  public synchronized void credited(Transfer transfer) {
    open.remove(transfer.id());
    notifyAll();
  }

  @Override
  public synchronized void duplicateFiltered(Transfer transfer) {
    duplicates++;
    notifyAll();
  }

  @Override
  public synchronized void answered(Transfer transfer, boolean committed) {
    settledByCheckBack.add(transfer.id());
    // After a rollback, a running sender retries the transfer with a new message; a killed sender
    // does not.
    if (!committed && sentByKilledInstance.contains(transfer.id())) {
      open.remove(transfer.id());
    }
    notifyAll();
  }

  synchronized int total() {
    return total;
  }

  synchronized int attemptedSoFar() {
    return attempted;
  }

  /** Returns the number of settled transfers: credited, or never debited. */
  synchronized int settled() {
    return total - open.size();
  }

  synchronized int settledByCheckBack() {
    return settledByCheckBack.size();
  }

  synchronized int duplicates() {
    return duplicates;
  }

  /** Returns the sorted ids of the unsettled transfers. */
  synchronized List<String> open() {
    return List.copyOf(open);
  }

  /**
   * Waits until the condition holds, checking it after each reported event.
   *
   * @param alsoCheck runs periodically; may throw to end the wait
   * @return whether the condition holds; false on timeout
   */
  synchronized boolean await(BooleanSupplier condition, Duration timeout, Runnable alsoCheck)
      throws InterruptedException {
    long deadlineMs = clock.millis() + timeout.toMillis();
    while (!condition.getAsBoolean()) {
      alsoCheck.run();
      if (clock.millis() >= deadlineMs) {
        return false;
      }
      wait(POLL_INTERVAL_MS);
    }
    return true;
  }
}
