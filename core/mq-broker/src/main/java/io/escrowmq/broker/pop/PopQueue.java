package io.escrowmq.broker.pop;

import io.escrowmq.broker.offsets.OffsetTable;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopLease;
import io.escrowmq.spi.protocol.PopServices.Changed;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages one group's POP consumption of one queue. All state changes run in the rounds of a {@link Mailbox}: the state is changed in memory and written as one batch, and only then are the requests completed. If a write fails, the state is discarded and reloaded from the store. Thread-safe.
 */
final class PopQueue {

  private static final Logger LOG = LoggerFactory.getLogger(PopQueue.class);

  /**
   * Keeps a batch below {@link WriteBatch#MAX_MUTATIONS}, including the mutations that one more request can add.
   */
  private static final int MAX_CHANGES = 1_000;

  /**
   * One more request can add up to the same amount again.
   */
  private static final long MAX_DEAD_LETTER_BYTES = 2 * 1024 * 1024;

  private static final int LOOKED_AT_PER_TICK = 256;
  private static final long NEVER = Long.MAX_VALUE;

  private final String group;
  private final QueueId queue;
  private final PopQueues.Parts parts;
  private final ReadSide side;
  private final PopRows rows;
  private final QueueReader reader;
  private final Mailbox mailbox;
  private final Round round = new Round();
  private volatile Drained drained = Drained.NOT;

  PopQueue(String group, QueueId queue, PopQueues.Parts parts) {
    this.group = group;
    this.queue = queue;
    this.parts = parts;
    this.side = parts.side();
    this.rows = new PopRows(group, queue);
    this.reader = new QueueReader(group, queue, side, parts.settings().limits().maxPullBytes());
    this.mailbox = new Mailbox(side.background().workers(), round);
  }

  /**
   * Returns true if an unordered pop would find nothing. False does not guarantee that a message is available.
   */
  boolean isDrained() {
    Drained known = drained;
    return !known.equals(Drained.NOT)
        && known.holds(side.log().bounds(queue).max(), side.steadyMs());
  }

  /**
   * Runs the operation in a round. The result completes when the operation's changes have been written.
   */
  <T> CompletionStage<T> ask(Function<Round, T> question) {
    return mailbox.submit(() -> question.apply(round));
  }

  /**
   * Called when the group's offset was changed from outside this class.
   */
  void moved(long offset) {
    drained = Drained.NOT;
    CompletionStage<Boolean> _ = ask(it -> it.moved(offset));
  }

  /**
   * The queue's state and the operations on it. Used by one thread at a time.
   */
  final class Round implements Mailbox.Round {

    private final List<Mutation> deadLetters = new ArrayList<>();
    private long deadLetterBytes;
    private Tally tally = new Tally();
    private @Nullable InFlight flight;
    private long writtenCursor;
    private long writtenOffset;
    private boolean writeNow;
    private boolean lazyPlanned;
    private boolean ordered;
    private boolean announce;
    private long alarmAtMs = NEVER;
    private int counted;

    Taken pop(Order order) {
      InFlight state = loaded(order.fromEnd());
      long now = side.steadyMs();
      ordered |= order.ordered();
      tally.promised |= order.ordered();
      if (order.ordered() && state.blocks(order.attemptId(), now)) {
        return Taken.NOTHING;
      }
      Plan plan = reader.plan(state, order, now);
      apply(state, plan);
      // Dead letters used up the request's capacity, so plan again. This terminates because each
      // iteration leaves fewer messages that can become dead letters.
      while (plan.messages.isEmpty() && !plan.deadLetters.isEmpty() && hasRoom()) {
        plan.close();
        plan = reader.plan(state, order, now);
        apply(state, plan);
      }
      if (!plan.attempts.isEmpty()) {
        String attempt = order.ordered() ? order.attemptId() : "";
        long endsAtMs = now + order.visibleAtMs() - order.lease().popTimeMs();
        state.lease(
            new Lease(order.lease(), order.visibleAtMs(), endsAtMs, attempt, plan.attempts));
        tally.popped += plan.messages.size();
        tally.poppedBytes += plan.messages.stream().mapToLong(Message::size).sum();
        tally.redelivered += plan.again;
      }
      return taken(state, plan, now);
    }

    /**
     * Returns the messages that a pop would deliver, without leasing them.
     */
    Taken peek(Order order) {
      InFlight state = loaded(order.fromEnd());
      long now = side.steadyMs();
      if (order.ordered() && state.blocks(order.attemptId(), now)) {
        return Taken.NOTHING;
      }
      return taken(state, reader.plan(state, order, now), now);
    }

    /**
     * Checks whether a pop would find messages, in which case the result's remaining count is greater than 0.
     */
    Taken look(Order order) {
      InFlight state = loaded(order.fromEnd());
      long now = side.steadyMs();
      if (order.ordered() && state.blocks(order.attemptId(), now)) {
        return Taken.NOTHING;
      }
      long rest = state.dueCount(now);
      if (rest == 0) {
        rest = order.filter().wantsAll() ? unseen(state) : wanted(state, order, now);
      }
      return new Taken(List.of(), List.of(), rest, false);
    }

    private long unseen(InFlight state) {
      long end = side.log().bounds(queue).max();
      return Math.max(0, end - state.cursor());
    }

    /**
     * Does not advance the cursor. If the scan takes too long, the subsequent pop advances it.
     */
    private long wanted(InFlight state, Order order, long now) {
      Plan plan = reader.plan(state, order, now);
      try {
        return plan.messages.size() + (plan.unfinished ? 1L : 0L);
      } finally {
        plan.close();
      }
    }

    private Taken taken(InFlight state, Plan plan, long now) {
      long rest = plan.end - plan.cursor + state.dueCount(now);
      boolean unfinished =
          plan.messages.isEmpty() && (plan.unfinished || !plan.deadLetters.isEmpty());
      return new Taken(List.copyOf(plan.messages), List.copyOf(plan.sources), rest, unfinished);
    }

    /**
     * Acknowledges the deliveries, all of which must belong to this queue.
     */
    List<Delivery.Outcome> ack(List<Delivery> deliveries) {
      tally.promised = true;
      InFlight state = loadedOrNull();
      boolean full = state != null && state.size() >= QueueReader.MOST_OUT;
      List<Delivery.Outcome> outcomes = new ArrayList<>(deliveries.size());
      for (Delivery delivery : deliveries) {
        outcomes.add(
            state == null
                ? Delivery.Outcome.UNKNOWN
                : state.ack(delivery.offset(), idOf(delivery)));
      }
      int stale = (int) outcomes.stream().filter(it -> it != Delivery.Outcome.DONE).count();
      tally.stale += stale;
      tally.acknowledged += outcomes.size() - stale;
      if (state != null) {
        announce |= full;
        announce |= ordered && !state.blocks("", side.steadyMs());
      }
      return outcomes;
    }

    Changed move(Delivery delivery, PopLease wish) {
      tally.promised = true;
      InFlight state = loadedOrNull();
      PopLease lease = wish.invisibleMs() > 0 ? wish : byPolicy(state, delivery, wish);
      long visibleAtMs = lease.popTimeMs() + lease.invisibleMs();
      LeaseId id = new LeaseId(lease.popTimeMs(), lease.generation());
      Delivery.Outcome outcome =
          state == null
              ? Delivery.Outcome.UNKNOWN
              : state.move(
                  delivery.offset(),
                  idOf(delivery),
                  id,
                  visibleAtMs,
                  side.steadyMs() + lease.invisibleMs());
      announce |= outcome == Delivery.Outcome.DONE && lease.invisibleMs() == 0;
      return new Changed(
          outcome,
          outcome == Delivery.Outcome.DONE
              ? lease
              : new PopLease(delivery.popTimeMs(), 0, delivery.generation()));
    }

    /**
     * Takes the delay from the group's retry policy, for a consumer that returns a message without specifying a time.
     */
    private PopLease byPolicy(@Nullable InFlight state, Delivery delivery, PopLease wish) {
      int attempts = state == null ? 0 : state.attemptOf(delivery.offset());
      long delayMs = side.checks().groups().retryPolicy(group).delayMs(attempts).orElse(0);
      return new PopLease(
          wish.popTimeMs(), Math.min(delayMs, Popping.LONGEST_INVISIBLE_MS), wish.generation());
    }

    /**
     * Changes the lease expiry of these messages and of all messages that were leased together with them.
     */
    List<Delivery.Outcome> hold(List<Delivery> deliveries, long invisibleMs) {
      tally.promised = true;
      InFlight state = loadedOrNull();
      if (state == null) {
        return Collections.nCopies(deliveries.size(), Delivery.Outcome.UNKNOWN);
      }
      announce |= invisibleMs == 0;
      long visibleAtMs = side.time().nowMs() + invisibleMs;
      long endsAtMs = side.steadyMs() + invisibleMs;
      return deliveries.stream()
          .map(it -> state.hold(it.offset(), idOf(it), visibleAtMs, endsAtMs))
          .toList();
    }

    /**
     * Moves the message to the dead-letter topic.
     */
    Delivery.Outcome giveUp(Delivery delivery) {
      tally.promised = true;
      InFlight state = loadedOrNull();
      if (state == null) {
        return Delivery.Outcome.UNKNOWN;
      }
      Delivery.Outcome outcome = state.standing(delivery.offset(), idOf(delivery));
      if (outcome == Delivery.Outcome.DONE && state.isOut(delivery.offset())) {
        apply(state, reader.givenUp(state, delivery.offset()));
        announce |= ordered && !state.blocks("", side.steadyMs());
      }
      return outcome;
    }

    boolean moved(long offset) {
      InFlight state = flight;
      if (state == null) {
        return true;
      }
      // Flush the offset first, so that a later flush cannot overwrite the offset that this queue
      // writes.
      OptionalLong newest = side.offsets().settled(group, queue);
      long to = newest.orElse(offset);
      if (to != state.committed()) {
        LOG.info("group {} was moved from {} to {} of {}", group, state.committed(), to, queue);
        state.reset(to);
        writtenOffset = to;
        writeNow = true;
        announce = true;
      }
      return true;
    }

    /**
     * Discards the in-memory state, before the rows are deleted.
     */
    boolean forget() {
      flight = null;
      return true;
    }

    private boolean writeLazily() {
      lazyPlanned = false;
      writeNow = flight != null && !parts.closed().getAsBoolean();
      return true;
    }

    private boolean tick() {
      alarmAtMs = NEVER;
      InFlight state = parts.closed().getAsBoolean() ? null : loadedOrNull();
      if (state == null) {
        return true;
      }
      long now = side.steadyMs();
      apply(state, reader.exhausted(state, state.due(now, LOOKED_AT_PER_TICK)));
      announce |= state.dueCount(now) > 0;
      state.told(now);
      return true;
    }

    private void apply(InFlight state, Plan plan) {
      plan.lost.forEach(state::remove);
      plan.deadLetters.forEach((offset, append) -> {
        state.remove(offset);
        deadLetters.add(append);
        deadLetterBytes += append.message().size();
      });
      state.advance(plan.cursor);
      tally.lost += plan.lost.size();
      tally.deadLettered += plan.deadLetters.size();
    }

    private InFlight loaded(boolean fromEnd) {
      InFlight found = loadedOrNull();
      if (found != null) {
        return found;
      }
      OptionalLong offset = side.offsets().settled(group, queue);
      InFlight fresh = new InFlight(offset.isPresent() ? offset.getAsLong() : beginning(fromEnd));
      flight = fresh;
      writtenCursor = -1;
      writtenOffset = offset.orElse(-1);
      // Write immediately, so that a group's start offset does not depend on when its first message
      // arrives.
      writeNow = true;
      return fresh;
    }

    private @Nullable InFlight loadedOrNull() {
      if (flight != null) {
        return flight;
      }
      Storage storage = side.storage();
      OptionalLong cursor = rows.cursor(storage.tables());
      if (cursor.isEmpty()) {
        return null;
      }
      InFlight restored =
          InFlight.restored(cursor.getAsLong(), rows.leases(storage.tables(), side.time()));
      writtenCursor = cursor.getAsLong();
      writtenOffset = restored.committed();
      OptionalLong offset = side.offsets().settled(group, queue);
      // Both rows are written together, so a difference means that the group's offset was reset in
      // the meantime.
      if (offset.isPresent() && offset.getAsLong() != restored.committed()) {
        restored.reset(offset.getAsLong());
        writtenOffset = offset.getAsLong();
        writeNow = true;
      }
      long end = storage.log().bounds(queue).max();
      if (restored.cursor() > end) {
        restored.reset(end);
        writeNow = true;
      }
      flight = restored;
      return restored;
    }

    private long beginning(boolean fromEnd) {
      QueueBounds bounds = side.log().bounds(queue);
      return fromEnd && bounds.min() > 0 ? bounds.max() : bounds.min();
    }

    @Override
    public boolean hasRoom() {
      InFlight state = flight;
      return state == null
          || (state.changes() + deadLetters.size() < MAX_CHANGES
              && deadLetterBytes < MAX_DEAD_LETTER_BYTES);
    }

    @Override
    public void write() {
      writeChanges();
      drained = Drained.of(flight, side.steadyMs());
    }

    private void writeChanges() {
      InFlight state = flight;
      if (state == null) {
        return;
      }
      long offset = state.committed();
      boolean moves = state.cursor() != writtenCursor || offset != writtenOffset;
      if (state.changes() == 0 && deadLetters.isEmpty() && !(moves && writeNow)) {
        if (moves) {
          planLazyWrite();
        }
        return;
      }
      var _ = Failures.await(side.storage().write(batch(state, offset)));
      writtenCursor = state.cursor();
      writtenOffset = offset;
      writeNow = false;
      deadLetters.clear();
      deadLetterBytes = 0;
    }

    private WriteBatch batch(InFlight state, long offset) {
      WriteBatch.Builder batch = WriteBatch.builder();
      if (!tally.promised && deadLetters.isEmpty() && !writeNow) {
        batch.durability(Durability.WRITTEN);
      }
      deadLetters.forEach(batch::add);
      for (Map.Entry<LeaseId, @Nullable Lease> change : state.takeChanges().entrySet()) {
        Lease lease = change.getValue();
        batch.add(lease == null ? rows.delete(change.getKey()) : rows.put(lease));
      }
      if (state.cursor() != writtenCursor) {
        batch.add(rows.putCursor(state.cursor()));
      }
      if (offset != writtenOffset) {
        batch.add(OffsetTable.putOf(group, queue, offset));
      }
      return batch.build();
    }

    @Override
    public void undone() {
      parts.counters().errors.increment();
      tally = new Tally();
      flight = null;
      drained = Drained.NOT;
      deadLetters.clear();
      deadLetterBytes = 0;
      writeNow = false;
    }

    @Override
    public void answered() {
      tally.addTo(parts.counters());
      if (tally.popped > 0) {
        side.handedOut(group, queue.topic(), tally.popped, tally.poppedBytes);
      }
      tally = new Tally();
      InFlight state = flight;
      int size = state == null ? 0 : state.size();
      parts.counters().inFlight.add(size - counted);
      counted = size;
      if (state != null && !parts.closed().getAsBoolean()) {
        setAlarm(state);
      }
      if (announce) {
        announce = false;
        parts.available().accept(group, queue);
      }
    }

    private void setAlarm(InFlight state) {
      OptionalLong next = state.nextEnd();
      if (next.isPresent() && next.getAsLong() < alarmAtMs) {
        alarmAtMs = next.getAsLong();
        long leftMs = Math.max(0, alarmAtMs - side.steadyMs());
        side.background().scheduler().after(leftMs, () -> mailbox.submit(this::tick));
      }
    }

    private void planLazyWrite() {
      if (!lazyPlanned) {
        lazyPlanned = true;
        long afterMs = parts.settings().timings().offsetFlush().toMillis();
        side.background().scheduler().after(afterMs, () -> mailbox.submit(this::writeLazily));
      }
    }
  }

  private static LeaseId idOf(Delivery delivery) {
    return new LeaseId(delivery.popTimeMs(), delivery.generation());
  }
}
