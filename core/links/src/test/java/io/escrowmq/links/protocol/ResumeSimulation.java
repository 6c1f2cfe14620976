package io.escrowmq.links.protocol;

import io.escrowmq.links.protocol.SourceDescription.Comparison;
import io.escrowmq.links.protocol.SourceDescription.SourceQueue;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * One random history of a queue: restarts, lost writes, wipes, restores of both sides, and late
 * batches.
 */
final class ResumeSimulation {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final int STEPS = 40;

  private final SplittableRandom random;
  private final boolean useIncarnations;
  private final List<Source> sourceBackups = new ArrayList<>();
  private final List<Receiver> receiverBackups = new ArrayList<>();
  private final List<Batch> inFlight = new ArrayList<>();
  private Source source;
  private Receiver receiver =
      new Receiver(
          List.of(),
          SourceHistory.EMPTY,
          LinkPosition.initial(QUEUE, new LinkPosition.Target(QUEUE, ""), 0),
          0);
  private int ids;
  private int session;
  private boolean replacedStoreReturned;

  /** How a history ends. A refusal is correct only after the return of a replaced store. */
  enum Result {
    EXACT,
    REFUSED,
    WRONG
  }

  private record Source(List<Integer> log, List<Incarnation> incarnations) {}

  private record Receiver(
      List<Integer> log, SourceHistory history, LinkPosition position, int session) {}

  private record Batch(int session, int from, List<Integer> messages) {}

  ResumeSimulation(long seed, boolean useIncarnations) {
    this.random = new SplittableRandom(seed);
    this.useIncarnations = useIncarnations;
    wipe();
  }

  Result run() {
    for (int step = 0; step < STEPS; step++) {
      step();
    }
    open();
    if (session == 0) {
      return replacedStoreReturned ? Result.REFUSED : Result.WRONG;
    }
    read(Integer.MAX_VALUE).ifPresent(this::store);
    boolean once = new HashSet<>(receiver.log()).size() == receiver.log().size();
    return once
            && receiver.log().stream().filter(source.log()::contains).toList().equals(source.log())
        ? Result.EXACT
        : Result.WRONG;
  }

  private void step() {
    switch (random.nextInt(24)) {
      case 0 -> start(source);
      case 1 ->
          start(
              new Source(
                  source
                      .log()
                      .subList(
                          0,
                          random.nextInt(
                              (int) source.incarnations().getLast().endOffsetSum(),
                              source.log().size() + 1)),
                  source.incarnations()));
      case 2 -> wipe();
      case 3 -> sourceBackups.add(source);
      case 4 -> anyOf(sourceBackups).ifPresent(this::restore);
      case 5 -> receiverBackups.add(receiver);
      case 6 -> anyOf(receiverBackups).ifPresent(backup -> receiver = backup);
      case 7, 8, 9, 10 -> open();
      case 11, 12 -> read(3).ifPresent(inFlight::add);
      case 13, 14 -> anyOf(inFlight).ifPresent(this::store);
      case 15, 16, 17 -> read(3).ifPresent(this::store);
      default -> source = new Source(concat(source.log(), List.of(++ids)), source.incarnations());
    }
  }

  private void wipe() {
    start(new Source(List.of(), List.of(new Incarnation(0, ++ids, 0))));
  }

  private void restore(Source backup) {
    replacedStoreReturned |=
        !source.log().containsAll(backup.log())
            || !source.incarnations().containsAll(backup.incarnations());
    start(backup);
  }

  private void start(Source store) {
    source =
        new Source(
            store.log(),
            concat(
                store.incarnations(),
                List.of(new Incarnation(store.incarnations().size(), ++ids, store.log().size()))));
    session = 0;
  }

  private void open() {
    session = 0;
    ResumeRules rules = new ResumeRules(receiver.history(), source.incarnations());
    LinkPosition position = receiver.position();
    if (useIncarnations) {
      long fork =
          ResumeRules.firstUnknown(receiver.history().incarnations(), source.incarnations())
              .map(Incarnation::endOffsetSum)
              .orElse(-1L);
      position =
          rules.resume(
              position,
              new SourceQueue(
                  QUEUE, new QueueBounds(0, source.log().size()), fork, Comparison.UNAVAILABLE, 0));
      if (rules.isConflict() || !position.isVerified()) {
        return;
      }
    } else {
      position =
          position.movedTo(Math.min(position.next(), source.log().size()), MessageFingerprint.NONE);
    }
    session = ++ids;
    receiver =
        new Receiver(
            receiver.log(), receiver.history().accept(source.incarnations()), position, session);
  }

  private Optional<Batch> read(int maxMessages) {
    int from = (int) receiver.position().next();
    return session == 0
        ? Optional.empty()
        : Optional.of(
            new Batch(session, from, source.log().stream().skip(from).limit(maxMessages).toList()));
  }

  private void store(Batch batch) {
    if (batch.session() == receiver.session() && batch.from() == receiver.position().next()) {
      receiver =
          new Receiver(
              concat(receiver.log(), batch.messages()),
              receiver.history(),
              receiver
                  .position()
                  .movedTo((long) batch.from() + batch.messages().size(), MessageFingerprint.NONE),
              batch.session());
    }
  }

  private <T> Optional<T> anyOf(List<T> all) {
    return all.isEmpty() ? Optional.empty() : Optional.of(all.get(random.nextInt(all.size())));
  }

  private static <T> List<T> concat(List<T> first, List<T> second) {
    List<T> all = new ArrayList<>(first);
    all.addAll(second);
    return all;
  }
}
