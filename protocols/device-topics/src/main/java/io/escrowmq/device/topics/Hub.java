package io.escrowmq.device.topics;

import io.escrowmq.spi.storage.Registration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loop that owns all sessions of a protocol. It reads the store synchronously, but never waits for a write.
 */
final class Hub {

  private static final Logger LOG = LoggerFactory.getLogger(Hub.class);
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * The checkpoint interval. A crash loses the acknowledgements since the last checkpoint.
   */
  private static final long CHECKPOINT_NANOS = TimeUnit.SECONDS.toNanos(1);

  final World world;
  final Feeds feeds;
  final Deliveries deliveries;
  final Subscriptions subscriptions;
  final Sessions sessions;

  private final Readers readers;

  /**
   * The reason why no session can begin; null once the stored state has been read.
   */
  private @Nullable String unready;

  private long tickNanos;
  private long checkpointNanos;
  private volatile boolean stopped;

  /**
   * Creates the event loop without running it.
   * @param mostStoredPerUser 0 if sessions end with their connections and have no wills
   */
  Hub(World world, int mostStoredPerUser) {
    this.world = world;
    this.feeds = new Feeds(world.services().log(), world.mailbox());
    this.deliveries = new Deliveries(world);
    this.subscriptions = new Subscriptions(world, feeds, deliveries);
    this.sessions = new Sessions(world, feeds, subscriptions, mostStoredPerUser);
    this.readers = new Readers(world, feeds, deliveries);
    this.unready = mostStoredPerUser > 0 ? "" : null;
    this.tickNanos = world.time().nanos();
    this.checkpointNanos = tickNanos;
  }

  void run() {
    try (Registration _ = world.services().log().watch(feeds::wants, feeds::arrived)) {
      recover();
      while (!stopped) {
        turn();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void turn() throws InterruptedException {
    boolean busy = readers.isBusy() || !world.agenda().woken.isEmpty();
    world.mailbox().runSome(busy ? 0 : TimeUnit.NANOSECONDS.toMillis(TICK_NANOS));
    try {
      long now = world.time().nanos();
      if (now - tickNanos >= TICK_NANOS) {
        tickNanos = now;
        recover();
        sessions.expire();
        Agenda.take(world.agenda().polling).forEach(Session::wake);
      }
      Agenda.take(world.agenda().woken).forEach(this::serve);
      world.agenda().flush();
      readers.step();
      write(now);
    } catch (RuntimeException e) {
      LOG.error("An iteration of the device session loop failed; the loop continues", e);
    }
  }

  private void write(long now) {
    if (world.journal().isIdle()) {
      sessions.writeDue();
      if (now - checkpointNanos >= CHECKPOINT_NANOS) {
        checkpointNanos = now;
        sessions.checkpoint();
        readers.tidy();
      }
      world.journal().flush();
    }
  }

  private void recover() {
    if (unready == null) {
      return;
    }
    try {
      new Recovery(world, sessions.directory, sessions.wills).run();
      unready = null;
    } catch (RuntimeException e) {
      String why = "the stored sessions cannot be read: " + e.getMessage();
      if (!why.equals(unready)) {
        LOG.warn("No device can connect, because {}; retrying", why);
      }
      unready = why;
    }
  }

  void requireReady() {
    if (unready != null) {
      throw Refusals.notServing(unready);
    }
  }

  /**
   * Delivers the oldest messages first: unacknowledged messages, then retained messages, then those of consumer groups and queues.
   */
  private void serve(Session session) {
    try {
      deliveries.resend(session);
      session.filters.values().forEach(deliveries::greet);
      session.shares.removeIf(shared -> !shared.pump());
      readers.wake(session);
    } catch (RuntimeException e) {
      session.dismiss(Link.Ending.FAILED, Refusals.of(e).describe());
    }
  }

  /**
   * Persists the session offsets, and completes the future when they are durable.
   */
  void save(CompletableFuture<Boolean> saved) {
    sessions.writeDue();
    sessions.checkpoint();
    sessions
        .directory
        .after(Optional.empty())
        .forEach(entry -> {
          if (entry.getValue() instanceof Directory.Connected connected) {
            connected.session().shares.forEach(shared -> shared.close(true));
          }
        });
    world.journal().then(() -> saved.complete(true));
  }

  void stop() {
    stopped = true;
    world.mailbox().execute(() -> {});
  }
}
