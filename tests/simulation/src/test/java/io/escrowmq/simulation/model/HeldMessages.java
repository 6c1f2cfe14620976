package io.escrowmq.simulation.model;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The accepted messages of one broker that wait for a decision or for their delivery time. */
public final class HeldMessages {
  private final Consumer<SentMessage> release;
  private final List<Delayed> delayed = new ArrayList<>();
  private final List<Transaction> unreleased = new ArrayList<>();
  private final Map<String, Decided> decided = new LinkedHashMap<>();

  /** A message that waits for its delivery time. */
  public record Delayed(SentMessage message, long dueMs, Optional<String> recallHandle) {}

  /** A transaction and its final decision. */
  public record Decided(Transaction transaction, boolean committed, long atMs) {
    /** Returns the messages that the decision has committed, or those that it has discarded. */
    public Stream<SentMessage> messages(boolean published) {
      return transaction.added().stream()
          .filter(it -> published == (committed && transaction.messages().contains(it)));
    }
  }

  HeldMessages(Consumer<SentMessage> release) {
    this.release = release;
  }

  void copyFrom(HeldMessages other) {
    delayed.addAll(other.delayed);
    unreleased.addAll(other.unreleased);
    decided.putAll(other.decided);
  }

  /** Returns the delayed messages in the order of their delivery. */
  public List<Delayed> delayed() {
    return delayed.stream().sorted(Comparator.comparingLong(Delayed::dueMs)).toList();
  }

  public List<Transaction> undecided() {
    return unreleased.stream().filter(it -> !decided.containsKey(it.handle())).toList();
  }

  /** Returns the number of committed transactions that wait for an earlier one. */
  public int blocked() {
    return unreleased.size() - undecided().size();
  }

  public List<Decided> decided() {
    return List.copyOf(decided.values());
  }

  public List<SentMessage> of(String topic) {
    return Stream.concat(delayed.stream().map(Delayed::message), inTransactions())
        .filter(it -> it.topic().equals(topic))
        .toList();
  }

  /** Returns the messages of the transactions that are undecided or wait for another one. */
  public Stream<SentMessage> inTransactions() {
    return unreleased.stream().flatMap(it -> it.messages().stream());
  }

  public boolean isEmpty() {
    return delayed.isEmpty() && unreleased.isEmpty();
  }

  public void delay(SentMessage message, long dueMs, Optional<String> recallHandle) {
    delayed.add(new Delayed(message, dueMs, recallHandle));
  }

  public void cancel(Delayed message) {
    delayed.remove(message);
  }

  public void deliver(Delayed message) {
    delayed.remove(message);
    release.accept(message.message());
  }

  public void releaseDue(long nowMs) {
    delayed().stream().filter(it -> it.dueMs() <= nowMs).map(Delayed::message).forEach(release);
    delayed.removeIf(it -> it.dueMs() <= nowMs);
  }

  public void begin(Transaction transaction) {
    unreleased.add(transaction);
  }

  /** Records a decision, and releases each committed transaction that waits for no earlier one. */
  public void decide(Transaction transaction, boolean commit, long nowMs) {
    decided.put(transaction.handle(), new Decided(transaction, commit, nowMs));
    unreleased.replaceAll(it -> it.handle().equals(transaction.handle()) ? transaction : it);
    if (!commit) {
      unreleased.remove(transaction);
    }
    List<Transaction> waiting = new ArrayList<>();
    for (Transaction next : unreleased) {
      if (!decided.containsKey(next.handle()) || waiting.stream().anyMatch(next::isOrderedWith)) {
        waiting.add(next);
      } else if (next.deliverAtMs() > nowMs) {
        next.messages().forEach(it -> delay(it, next.deliverAtMs(), Optional.empty()));
      } else {
        next.messages().forEach(release);
      }
    }
    unreleased.retainAll(waiting);
  }
}
