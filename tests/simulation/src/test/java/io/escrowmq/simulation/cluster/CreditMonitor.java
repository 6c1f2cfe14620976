package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.recovery.QuarantineDecision.Action;
import io.escrowmq.simulation.cluster.TransferService.Role;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Checks at each credit that the debit still exists. Without a debit, a credit needs an operator's
 * release, unless the broker had no reason to doubt the sender when it delivered the message.
 */
final class CreditMonitor implements ServiceObserver {
  private final TimeSource time;
  private final BooleanSupplier senderHasTwoDatabases;

  /** For each credit whose debit is gone, the time of the sender's restore. */
  private final Map<Credit, Long> debitLostAtMs = new HashMap<>();

  private final Map<Credit, Long> listedAtMs = new HashMap<>();
  private final Map<Credit, Long> debitedAtMs = new HashMap<>();
  private final List<Return> returns = new ArrayList<>();

  /** The decisions that an operator has requested, and those that the broker has confirmed. */
  private final Map<Action, Set<Credit>> requested =
      Map.of(Action.RELEASE, new HashSet<>(), Action.DISCARD, new HashSet<>());

  private final Set<Credit> released = new LinkedHashSet<>();
  private final Map<StoredCopy, Long> discardedAtMs = new HashMap<>();
  private long brokerRestoredAtMs;

  /** A group's return to its checkpoint, and the time at which a listener first learned of it. */
  private record Return(Role role, int shard, long atMs, long seenAtMs) {}

  /** The message of a credit in one outbox batch. */
  private record StoredCopy(Credit credit, String stamp) {}

  CreditMonitor(TimeSource time, BooleanSupplier senderHasTwoDatabases) {
    this.time = time;
    this.senderHasTwoDatabases = senderHasTwoDatabases;
  }

  void onRestored(Role role, List<Transfer> lost) {
    if (role != Role.RECEIVER) {
      lost.forEach(it -> debitLostAtMs.put(new Credit(role.next(), it), time.nowMs()));
    }
  }

  void onBrokerRestored() {
    brokerRestoredAtMs = time.nowMs();
    listedAtMs.clear();
    returns.clear();
    released.clear();
    discardedAtMs.clear();
  }

  boolean hasUnlistedLosses() {
    return !listedAtMs.keySet().containsAll(debitLostAtMs.keySet());
  }

  /** Ignores the entry of a message whose debit was booked again, and then lost again. */
  void onListed(Credit credit, long storedAtMs) {
    if (debitLostAtMs.containsKey(credit) && storedAtMs >= debitedAtMs.getOrDefault(credit, 0L)) {
      listedAtMs.putIfAbsent(credit, time.nowMs());
    }
  }

  void onDeciding(Action action, Credit credit) {
    requested.get(action).add(credit);
  }

  void onDecided(Action action, Credit credit, String stamp, long requestedAtMs) {
    if (requestedAtMs <= brokerRestoredAtMs) {
      return;
    }
    switch (action) {
      case RELEASE -> released.add(credit);
      case DISCARD -> discardedAtMs.put(new StoredCopy(credit, stamp), time.nowMs());
    }
  }

  /** Whether an operator's request may have taken effect. */
  boolean mayBeDecided(Action action, Credit credit) {
    return requested.get(action).contains(credit);
  }

  boolean mayHaveDecisions() {
    return requested.values().stream().anyMatch(it -> !it.isEmpty());
  }

  /** Returns the credits that must exist in the end, with or without a debit. */
  Stream<Credit> released() {
    return released.stream();
  }

  @Override
  public void onCheckpoint(Role role, int shard, long requestedAtMs, long returnedAtMs) {
    if (requestedAtMs > brokerRestoredAtMs
        && returns.stream()
            .noneMatch(
                it -> it.role() == role && it.shard() == shard && it.atMs() == returnedAtMs)) {
      returns.add(new Return(role, shard, returnedAtMs, time.nowMs()));
    }
  }

  @Override
  public void onCredited(Credit credit, String stamp, int shard, long fetchedAtMs) {
    Invariant.TRANSFER.require(
        fetchedAtMs <= discardedAtMs.getOrDefault(new StoredCopy(credit, stamp), Long.MAX_VALUE),
        "%s was credited after an operator had discarded it",
        credit);
    if (!mayBeDecided(Action.RELEASE, credit) && !senderHasTwoDatabases.getAsBoolean()) {
      Invariant.TRANSFER.require(
          !followsReturn(credit, shard, fetchedAtMs),
          "a replay has credited %s, whose debit is gone",
          credit);
      Invariant.TRANSFER.require(
          fetchedAtMs <= listedAtMs.getOrDefault(credit, Long.MAX_VALUE),
          "%s was credited, although an event had listed its debit as lost",
          credit);
    }
    if (credit.role() == Role.MIDDLE) {
      Credit next = new Credit(Role.RECEIVER, credit.transfer());
      debitedAtMs.put(next, time.nowMs());
      debitLostAtMs.remove(next);
      listedAtMs.remove(next);
    }
  }

  /** Whether the group has returned after the loss of the debit, and before the fetch. */
  private boolean followsReturn(Credit credit, int shard, long fetchedAtMs) {
    long lostAtMs = debitLostAtMs.getOrDefault(credit, Long.MAX_VALUE);
    return returns.stream()
        .filter(it -> it.role() == credit.role() && it.shard() == shard)
        .anyMatch(it -> lostAtMs < it.atMs() && it.seenAtMs() < fetchedAtMs);
  }
}
