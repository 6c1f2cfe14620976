package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Receipt;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.Selection;
import io.escrowmq.light.internal.StoredMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pops messages from one broker, one request at a time and without a dedicated thread. Long polling uses notification requests instead of pops, so a client that crashes while waiting has no messages leased.
 */
final class Popper {

  private static final Logger log = LoggerFactory.getLogger(Popper.class);

  private static final long FAILURE_PAUSE_MS = 1_000;

  /**
   * The backoff when a pop after a notification is empty because another client was faster.
   */
  private static final long VAIN_PAUSE_MS = 20;

  /**
   * Apache RocketMQ rejects a larger pop with an error that states this limit.
   */
  private static final int APACHE_AT_ONCE = 32;

  private final Session session;
  private final Listening listening;
  private final Selection selection;
  private final Workers workers;
  private final Settlements broker;
  private final AtomicBoolean resting = new AtomicBoolean(true);
  private int mostAtOnce = Listening.MOST_AT_ONCE;
  private long nextHeartbeatNanos;
  private boolean notified;
  private volatile boolean listed = true;
  private volatile @Nullable ClientException trouble;

  Popper(Session session, Selection selection, Workers workers, Link link) {
    this.session = session;
    this.listening = workers.listening();
    this.selection = selection;
    this.workers = workers;
    this.nextHeartbeatNanos = session.clock().nanos();
    this.broker = new Settlements(session, listening, selection.topic(), link, workers.unsettled());
  }

  /**
   * Sets whether the topic's route lists this broker.
   */
  void listed(boolean inRoute) {
    listed = inRoute;
    resume();
  }

  /**
   * Resumes fetching if the fetcher is idle and messages are needed. Does not block.
   */
  void resume() {
    if (resting.get() && isWanted() && workers.wanted() > 0 && resting.compareAndSet(true, false)) {
      next();
    }
  }

  /**
   * Returns the failure of the last request, if any.
   */
  Optional<ClientException> trouble() {
    return Optional.ofNullable(listed ? trouble : null);
  }

  private boolean isWanted() {
    return listed && !workers.isClosing() && !session.transport().isClosed();
  }

  private void next() {
    int wanted = workers.wanted();
    if (wanted == 0 || !isWanted()) {
      resting.set(true);
      resume(); // capacity may have become available in the meantime
    } else if (session.clock().nanos() - nextHeartbeatNanos >= 0) {
      // The heartbeat makes the client visible to operators as a group member. Pops do not require
      // it.
      ask(
          listening.group().heartbeat(session.clientId()),
          Set.of(),
          answer -> {
            nextHeartbeatNanos = session.clock().nanos() + Brokers.HEARTBEAT_NANOS;
            next();
          });
    } else {
      pop(Math.min(wanted, mostAtOnce));
    }
  }

  private Request inOrder(Request request) {
    // With the attempt id, a retried ordered pop whose response was lost returns the same messages.
    return listening.isOrdered()
        ? request.with("order", true).with("attemptId", session.ids().next())
        : request.with("order", false);
  }

  /**
   * An in-flight pop counts as unsettled, so that closing waits for the messages that the pop returns.
   */
  private void pop(int count) {
    Request request =
        inOrder(
            listening
                .group()
                .pop(selection, count, listening.leaseTime().toMillis(), session.clock().nowMs()));
    workers.unsettled().incrementAndGet();
    CompletableFuture<Boolean> more = begin(request, Codes.NOTHING_POPPED).thenApply(this::took);
    Futures.then(
        more,
        (goesOn, failure) -> {
          workers.unsettled().decrementAndGet();
          if (failure != null) {
            failed(failure);
          } else if (Boolean.TRUE.equals(goesOn)) {
            next();
          } else if (notified) {
            session.transport().later(VAIN_PAUSE_MS, this::await);
          } else {
            await();
          }
        });
  }

  /**
   * Passes the popped messages to the workers. Returns true if the broker has more messages.
   */
  private boolean took(Frame answer) {
    if (trouble != null) {
      trouble = null;
      log.info("{} receives from {} again", listening, broker.link());
    }
    List<StoredMessage> messages =
        answer.code() == Codes.SUCCESS ? StoredMessage.allOf(answer.body()) : List.of();
    if (messages.isEmpty()) {
      return false;
    }
    List<Receipt> receipts = Receipt.allOf(answer, messages, session.clock().nanos());
    List<Held> leases = new ArrayList<>(messages.size());
    for (int i = 0; i < messages.size(); i++) {
      if (selection.takes(messages.get(i))) {
        leases.add(new Lease(messages.get(i), receipts.get(i), broker));
      } else {
        workers.unsettled().incrementAndGet();
        broker.acknowledge(receipts.get(i));
      }
    }
    if (!leases.isEmpty()) {
      workers.take(leases, answer.body().remaining());
    }
    notified = false;
    return !answer.field("restNum").equals("0");
  }

  private void await() {
    notified = true;
    ask(
        inOrder(listening.group().notification(selection, Group.WAIT_MS, session.clock().nowMs())),
        Codes.NOTHING_POPPED,
        answer -> next());
  }

  private CompletableFuture<Frame> begin(Request request, Set<Integer> others) {
    // Safe to repeat: the messages in a lost response are redelivered automatically.
    Exchange.Ask ask =
        new Exchange.Ask(
            broker.link(), request, "receiving for " + listening, others, this::isWanted, true);
    return session.askPatiently(ask);
  }

  private void ask(Request request, Set<Integer> others, Consumer<Frame> then) {
    Futures.then(
        begin(request, others),
        (answer, failure) -> {
          if (failure == null) {
            then.accept(Objects.requireNonNull(answer));
          } else {
            failed(failure);
          }
        });
  }

  private void failed(ClientException failure) {
    if (mostAtOnce > APACHE_AT_ONCE && ("" + failure.getMessage()).contains("greater than 32")) {
      mostAtOnce = APACHE_AT_ONCE;
      next();
      return;
    }
    if (trouble == null && isWanted()) {
      log.warn("{}; retrying every second", failure.getMessage());
    }
    trouble = failure;
    nextHeartbeatNanos = session.clock().nanos();
    session.transport().later(FAILURE_PAUSE_MS, this::next);
  }

  /**
   * Leaves the group. Does not wait for an unavailable broker.
   */
  CompletableFuture<Frame> leave() {
    return session.farewell(broker.link(), listening.group().leaving(session.clientId()));
  }
}
