package io.escrowmq.crash.bank;

import io.escrowmq.crash.bank.BankDatabaseReader.InFlight;
import io.escrowmq.crash.bank.BankFinalState.Visible;
import io.escrowmq.crash.bank.BankVerdict.Violation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Continuously checks the databases and topics. In every snapshot, balances plus money in flight
 * must have the same sum, each transfer in flight must be held or visible, and each visible message
 * must be committed in a journal. Runs on its own thread until {@link #join()}.
 */
final class Auditor {

  private static final int PAUSE_MS = 100;

  private final TestedServer server;
  private final BankDatabaseReader books;
  private final TopicReader reader;
  private final long openingCents;
  private final CountDownLatch done = new CountDownLatch(1);
  private final Thread thread = new Thread(this::run, "auditor");
  private final Map<String, Violation> violations = new TreeMap<>();
  private int looks;
  private int interrupted;
  private int mostInFlight;
  private Set<String> unjudged = new HashSet<>();

  Auditor(TestedServer server, BankDatabaseReader books, TopicReader reader, long openingCents) {
    this.server = server;
    this.books = books;
    this.reader = reader;
    this.openingCents = openingCents;
  }

  void start() {
    thread.setDaemon(true);
    thread.start();
  }

  /** Stops the checks. Call the other methods only afterwards. */
  void join() throws InterruptedException {
    done.countDown();
    thread.join();
  }

  List<Violation> violations() {
    return new ArrayList<>(violations.values());
  }

  /** Returns the number of completed checks. */
  int looks() {
    return looks;
  }

  /** Returns the number of checks that a fault interrupted. */
  int interrupted() {
    return interrupted;
  }

  int mostInFlight() {
    return mostInFlight;
  }

  private void run() {
    try {
      while (!done.await(PAUSE_MS, TimeUnit.MILLISECONDS)) {
        try {
          look();
          looks++;
        } catch (InterruptedException e) {
          throw e;
        } catch (Exception e) {
          // The server or the database is down, so nothing can be checked.
          interrupted++;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs one check, and throws if a fault interrupts it. */
  void look() throws Exception {
    BankDatabaseReader.Look look = books.look();
    mostInFlight = Math.max(mostInFlight, look.inFlight().size());
    if (look.totalCents() != openingCents) {
      add(
          "money",
          "all accounts",
          "%d cents on accounts and %d in flight, of %d"
              .formatted(
                  look.balanceCents(), look.totalCents() - look.balanceCents(), openingCents));
    }
    judgeVisible(reader.readMore());
    if (server.hasRegister()) {
      for (InFlight debit : unseen(look)) {
        judgeUnseen(debit);
      }
    }
  }

  /** Checks that the local transaction of each visible message has committed. */
  private void judgeVisible(List<Visible> fresh) throws Exception {
    fresh.stream()
        .filter(it -> !it.topic().equals(BankServiceSettings.LIES))
        .forEach(it -> unjudged.add(it.txId()));
    Set<String> committed = books.committed(unjudged);
    unjudged.stream()
        .filter(it -> !committed.contains(it))
        .forEach(it -> add("I6", it, "visible and not committed by its local transaction"));
    unjudged = new HashSet<>();
  }

  private List<InFlight> unseen(BankDatabaseReader.Look look) {
    Set<String> seen =
        reader.visible().stream().map(Visible::txId).collect(Collectors.toCollection(HashSet::new));
    return look.inFlight().stream().filter(it -> !seen.contains(it.txId())).toList();
  }

  private void judgeUnseen(InFlight debit) throws Exception {
    Optional<Boolean> held = server.isHeld(debit.txId());
    if (held.isEmpty()) {
      throw new IllegalStateException("the register does not answer");
    }
    if (held.get()) {
      return;
    }
    // The transaction may have committed after the topic was read, so read the topic again.
    judgeVisible(reader.readMore());
    if (reader.visible().stream().noneMatch(it -> it.txId().equals(debit.txId()))) {
      add(
          "I1",
          debit.txId(),
          "%s: %d cents are debited, the message is neither held nor visible"
              .formatted(debit.transferId(), debit.cents()));
    }
  }

  private void add(String invariant, String about, String text) {
    violations.putIfAbsent(invariant + about, new Violation(invariant, about, text));
  }
}
