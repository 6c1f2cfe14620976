package io.escrowmq.light;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A listener at work. It goes on through outages, and waits for a topic that does not exist yet.
 * Thread-safe.
 */
public final class Subscription implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Subscription.class);

  private static final long CARE_MS = 100;

  /** The route is looked at every 200 ms for the first minute, and then every 2 s. */
  private static final int EAGER_TURNS = 600;

  private static final int EAGER_PACE = 2;
  private static final int USUAL_PACE = 20;

  /** For the last words to brokers, once listeners have had their time. */
  private static final long FAREWELL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Session session;
  private final Listening listening;
  private final Workers workers;
  private final Map<Link, Popper> poppers = new ConcurrentHashMap<>();
  private final Consumer<Subscription> onClose;
  private final AtomicBoolean looking = new AtomicBoolean();
  private volatile @Nullable Future<?> care;
  private volatile @Nullable ClientException trouble;
  private long turns;

  Subscription(
      Session session,
      Listening listening,
      Workers.Calling calling,
      Consumer<Subscription> onClose) {
    this.session = session;
    this.listening = listening;
    this.onClose = onClose;
    this.workers =
        new Workers(session, listening, calling, () -> poppers.values().forEach(Popper::resume));
  }

  void start() {
    care = session.transport().every(CARE_MS, this::care);
  }

  private void care() {
    workers.care();
    long turn = turns++;
    boolean due = turn % (turn < EAGER_TURNS ? EAGER_PACE : USUAL_PACE) == 0;
    if (due && !workers.isClosing() && looking.compareAndSet(false, true)) {
      Futures.then(session.routes().of(listening.selection().topic()), this::routed);
    }
  }

  private void routed(@Nullable Route route, @Nullable ClientException failure) {
    ClientException found = route == null ? failure : troubleWith(route);
    if (found != null && trouble == null && !workers.isClosing()) {
      log.warn("{} is held up: {}", listening, found.getMessage());
    }
    trouble = found;
    if (route != null) {
      List<Link> readable =
          route.shares().stream().filter(Route.Share::readable).map(Route.Share::broker).toList();
      readable.forEach(broker ->
          poppers.computeIfAbsent(broker, link -> new Popper(session, listening, workers, link)));
      poppers.forEach((broker, popper) -> popper.listed(readable.contains(broker)));
    }
    looking.set(false);
  }

  private @Nullable ClientException troubleWith(Route route) {
    if (route.exists() && route.shares().stream().noneMatch(Route.Share::readable)) {
      return new ClientException(
          ClientException.Kind.REFUSED,
          "topic "
              + listening.selection().topic()
              + " may not be read: give it the read permission");
    }
    return workers.hangs()
        ? new ClientException(
            ClientException.Kind.BUSY,
            "the listener has not returned for 30 minutes; a thread dump shows what it waits for")
        : null;
  }

  /**
   * Why it receives nothing, or not from all brokers, for a health check: a refusal, no answer
   * within the client's time-out, or a listener that hangs. Empty while all is well, also if the
   * topic does not exist yet.
   */
  public Optional<ClientException> trouble() {
    return Optional.ofNullable(trouble)
        .or(() ->
            poppers.values().stream().flatMap(popper -> popper.trouble().stream()).findFirst());
  }

  /**
   * Takes no further messages, and waits up to 20 s until those that it has are done and
   * acknowledged. Then it interrupts the listener and gives the rest back. Called by a listener, it
   * returns at once and does that in the background.
   */
  @Override
  public void close() {
    beginToClose();
    Closing.run(this::finish);
  }

  void beginToClose() {
    workers.beginToClose();
  }

  /** Ends its threads without waiting. */
  void abandon() {
    workers.abandon();
    Optional.ofNullable(care).ifPresent(task -> task.cancel(false));
    onClose.accept(this);
  }

  void finish(long deadlineNanos) throws InterruptedException {
    try {
      workers.awaitSettled(deadlineNanos);
    } finally {
      abandon();
    }
    if (!workers.awaitSettled(System.nanoTime() + FAREWELL_NANOS)) {
      log.warn("{} has ended with messages unfinished; they come again", workers);
    }
    poppers
        .values()
        .forEach(popper ->
            Futures.then(
                popper.leave(),
                (answer, failure) -> {
                  if (failure != null) {
                    log.debug("{} stays a member until its connection ends", listening, failure);
                  }
                }));
  }
}
