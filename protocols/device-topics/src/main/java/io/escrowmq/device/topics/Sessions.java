package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.DeviceTable;
import io.escrowmq.device.topics.rows.Journal;
import io.escrowmq.device.topics.rows.ReaderRow;
import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Tables;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the lifecycle of sessions: creation, attaching and detaching connections, persistence and expiry.
 */
final class Sessions {

  private static final Logger LOG = LoggerFactory.getLogger(Sessions.class);

  final Directory directory = new Directory();
  final Wills wills;

  private final World world;
  private final Feeds feeds;
  private final Subscriptions subscriptions;
  private final int mostPerUser;

  Sessions(World world, Feeds feeds, Subscriptions subscriptions, int mostPerUser) {
    this.world = world;
    this.feeds = feeds;
    this.subscriptions = subscriptions;
    this.mostPerUser = mostPerUser;
    this.wills = new Wills(world);
  }

  /**
   * Attaches a connection to its session. Blocks.
   * @param handle creates the protocol's handle from the session and whether the session was resumed
   */
  void attach(
      Hello hello,
      Link link,
      BiFunction<Session, Boolean, Attachment> handle,
      CompletableFuture<Attachment> answer) {
    SessionKey key = hello.peer().key();
    boolean writes = admit(hello, directory.find(key));
    if (directory.find(key) instanceof Directory.Connected old) {
      world.counters().count(World.Event.SESSIONS_TAKEN_OVER);
      world.troubles().takenOver(key);
      old.session().dismiss(Link.Ending.TAKEN_OVER, "another connection has taken over this client id");
      leave(old.session(), old.session().identity.expirySeconds(), true);
    }
    Optional<SessionRow> earlier = earlier(hello);
    SessionRow row = earlier.orElseGet(() -> SessionRow.empty(world.random().number()));
    Session session = sessionOf(hello, link, row, earlier.isPresent());
    subscriptions.resume(session, row);
    if (earlier.isEmpty()) {
      forget(key);
    }
    wills.returned(key, earlier.isPresent());
    hello.will().ifPresent(will -> wills.add(hello, will));
    Attachment attachment = handle.apply(session, earlier.isPresent());
    directory.put(key, new Directory.Connected(session, attachment));
    Runnable welcome = () -> answer.complete(attachment);
    if (session.identity.stored()) {
      session.sayDurably(Session.WORD_BYTES, welcome);
    } else if (writes) {
      // Also waits for the will of the previous connection, so that this connection's messages are
      // stored after the will.
      session.sayAfterRows(Session.WORD_BYTES, welcome);
    } else {
      welcome.run();
    }
  }

  /**
   * Rejects a session that cannot be persisted, and returns whether the connect requires a write.
   */
  private boolean admit(Hello hello, Directory.@Nullable Entry known) {
    SessionKey key = hello.peer().key();
    boolean hasRow = known != null && known.isStored();
    boolean wantsRow = hello.expirySeconds() > 0;
    if (wantsRow && !hasRow && directory.storedOf(key.user()) >= mostPerUser) {
      throw new BrokerException(
          ErrorCode.THROTTLED,
          mostPerUser + " sessions of this user are kept, which is the limit",
          "End some with ./mq device end, or raise escrowmq.mqtt.max-sessions-per-user.");
    }
    boolean writes = hasRow || wantsRow || hello.will().isPresent() || wills.has(key);
    world
        .journal()
        .failure()
        .filter(_ -> writes)
        .ifPresent(why -> {
          throw Refusals.notServing("sessions cannot be written: " + why);
        });
    return writes;
  }

  private Optional<SessionRow> earlier(Hello hello) {
    SessionKey key = hello.peer().key();
    boolean goesOn =
        !hello.cleanStart()
            && directory.find(key) instanceof Directory.Away away
            && away.endsAtMs() > world.steadyMs();
    return goesOn ? row(key) : Optional.empty();
  }

  /**
   * Reads the row of a session. Blocks.
   */
  Optional<SessionRow> row(SessionKey key) {
    return world.journal().get(DeviceTable.SESSIONS, key.bytes()).map(SessionRow::of);
  }

  private Session sessionOf(Hello hello, Link link, SessionRow row, boolean resumed) {
    SessionKey key = hello.peer().key();
    Session.Identity identity =
        new Session.Identity(
            hello.peer(),
            key,
            key.mark(),
            row.incarnation(),
            resumed || hello.expirySeconds() > 0,
            hello.expirySeconds(),
            hello.window(),
            world.time().nowMs());
    return new Session(
        identity, link, new Flights(row.flights(), resumed ? world.random().number() : 0), world);
  }

  /**
   * Detaches a session whose connection has closed.
   * @param vanished whether the will is to be published
   */
  void leave(Session session, long expirySeconds, boolean vanished) {
    SessionKey key = session.identity.key();
    if (!session.isAttached() || !(directory.find(key) instanceof Directory.Connected entry)) {
      return;
    }
    entry.attachment().fence();
    boolean stays =
        session.identity.stored()
            && expirySeconds > 0
            && write(session, expirySeconds, world.storeMs());
    session.detached();
    subscriptions.endAll(session);
    if (vanished) {
      wills.lost(key, stays ? expirySeconds : 0);
    } else {
      wills.takeBack(key);
    }
    if (stays) {
      directory.put(
          key, new Directory.Away(entry.incarnation(), world.steadyMs() + expirySeconds * 1000));
    } else {
      forget(key);
    }
  }

  /**
   * Writes the session row. Returns false if the session is too large for a row.
   */
  private boolean write(Session session, long expirySeconds, long awaySinceMs) {
    Bytes value = subscriptions.rowOf(session, expirySeconds, awaySinceMs).value();
    if (value.size() > Tables.MAX_VALUE_BYTES) {
      LOG.error(
          "Ending the session of client {}: it subscribes to more queues than fit in a row." + " Use narrower filters",
          session.identity.key());
      return false;
    }
    world.journal().put(DeviceTable.SESSIONS, session.identity.key().bytes(), value);
    session.storedLevel = session.isLevel();
    return true;
  }

  /**
   * Removes a disconnected session, if it exists.
   */
  private void forget(SessionKey key) {
    Directory.Entry entry = directory.find(key);
    directory.remove(key);
    if (entry != null && entry.isStored()) {
      Journal journal = world.journal();
      journal.delete(DeviceTable.SESSIONS, key.bytes());
      // By then all writes of the session's connection are visible. Rows that a crash leaves behind
      // are deleted at the next startup.
      Bytes received = Bytes.wrap(key.below(entry.incarnation()).toArray());
      journal.then(() ->
          journal.scan(
              DeviceTable.RECEIVED,
              received,
              row -> journal.delete(DeviceTable.RECEIVED, row.key())));
    }
  }

  /**
   * Ends a session, connected or not. Returns false if the session does not exist.
   */
  boolean end(SessionKey key, Link.Ending why, String text) {
    Directory.Entry entry = directory.find(key);
    if (entry instanceof Directory.Connected connected) {
      connected.session().dismiss(why, text);
      leave(connected.session(), 0, true);
    }
    wills.sendNow(key);
    forget(key);
    return entry != null;
  }

  /**
   * Removes expired sessions and publishes the wills that are due.
   */
  void expire() {
    for (SessionKey key : directory.expired(world.steadyMs())) {
      world.counters().count(World.Event.SESSIONS_EXPIRED);
      forget(key);
    }
    wills.sendDue();
  }

  /**
   * Queues the writes of the session rows that a response or message is waiting for.
   */
  void writeDue() {
    Agenda.take(world.agenda().due).forEach(this::writeConnected);
  }

  /**
   * Queues the writes of the reader offsets, after the rows of the sessions that are not caught up. A session that is idle or keeps up needs no write.
   */
  void checkpoint() {
    for (Session session : Agenda.take(world.agenda().changed)) {
      session.changed = false;
      if (!session.storedLevel || !session.isLevel()) {
        writeConnected(session);
      }
    }
    if (directory.stored() > 0) {
      feeds
          .all()
          .filter(feed -> feed.head > 0 && feed.head != feed.storedHead)
          .forEach(feed -> {
            ReaderRow row = new ReaderRow(feed.queue, feed.head);
            world.journal().put(DeviceTable.READERS, row.key(), row.value());
            feed.storedHead = feed.head;
          });
    }
  }

  private void writeConnected(Session session) {
    if (!write(session, session.identity.expirySeconds(), SessionRow.CONNECTED)) {
      boolean _ =
          end(
              session.identity.key(),
              Link.Ending.BEYOND_A_LIMIT,
              "the session subscribes to more queues than can be stored; use narrower filters");
    }
  }
}
