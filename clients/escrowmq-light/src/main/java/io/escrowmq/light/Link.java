package io.escrowmq.light;

import io.escrowmq.light.internal.Address;
import io.escrowmq.light.internal.Call;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way to a broker or a name server, over one connection at a time. A connection is used once
 * the server has answered its greeting: one that is paused accepts connections too, and whatever
 * was written to it would be in doubt. Thread-safe; nothing here blocks.
 */
final class Link implements Connection.Watcher {

  private static final Logger log = LoggerFactory.getLogger(Link.class);

  /** A little less than the time between two sweeps. */
  private static final long EAGER_NANOS = TimeUnit.MILLISECONDS.toNanos(90);

  /** Longer than an election; after that the server is sought once a second. */
  private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** With the first TLS handshake of a JVM on a busy machine. */
  private static final long GREETING_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final String name;
  private final Transport transport;
  private final Owner owner;
  private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
  private volatile Address address;

  /** The newest one; changed only under this object's lock. */
  private volatile @Nullable Connection connection;

  private volatile @Nullable Connection greeted;
  private volatile @Nullable IOException failure;
  private volatile long lostNanos;
  private volatile long nextSearchNanos;
  private volatile long avoidedUntilNanos;

  /** What differs between brokers and name servers. Must not block. */
  interface Owner {
    /** The first request of each connection. */
    Request greeting();

    /** As {@link Connection.Watcher#asked}. */
    int asked(Link from, Frame request);

    /** Finds out whether the server is elsewhere by now. */
    void lookUp(Link link);
  }

  Link(String name, Address address, Transport transport, Owner owner) {
    this.name = name;
    this.address = address;
    this.transport = transport;
    this.owner = owner;
    this.lostNanos = transport.clock().nanos();
    this.nextSearchNanos = lostNanos;
    this.avoidedUntilNanos = lostNanos;
  }

  String name() {
    return name;
  }

  Address address() {
    return address;
  }

  /** Null while there is none that can be used. */
  @Nullable Connection ready() {
    Connection known = greeted;
    return known != null && known.isOpen() ? known : null;
  }

  /** True if it is ready, and has given no reason lately to prefer another one. */
  boolean isSound() {
    return ready() != null && transport.clock().nanos() - avoidedUntilNanos >= 0;
  }

  /** The server refuses or is slow: others are preferred for a second, and it may have moved. */
  void avoid() {
    avoidedUntilNanos = transport.clock().nanos() + SECOND_NANOS;
    search();
  }

  /** Why the last connection ended, if none has been ready since. */
  @Nullable IOException failure() {
    return failure;
  }

  /** Runs the task when a connection is ready, or at the next sweep. */
  void await(Runnable task) {
    waiting.add(task);
    search();
    if (ready() != null || transport.isClosed()) {
      wake();
    }
  }

  private void wake() {
    List<Runnable> all = new ArrayList<>();
    for (Runnable task = waiting.poll(); task != null; task = waiting.poll()) {
      all.add(task);
    }
    all.forEach(Runnable::run);
  }

  /** Connects if there is no connection, and asks where the server is; at a measured pace. */
  void search() {
    long now = transport.clock().nanos();
    if (now - nextSearchNanos >= 0) {
      boolean outage = ready() == null && now - lostNanos > OUTAGE_NANOS;
      nextSearchNanos = now + (outage ? SECOND_NANOS : EAGER_NANOS);
      if (connection != null) {
        owner.lookUp(this);
      }
      connect();
    }
  }

  private void connect() {
    Connection fresh;
    synchronized (this) {
      Connection last = connection;
      if (transport.isClosed() || (last != null && last.isOpen())) {
        return;
      }
      fresh = new Connection(address, transport, this);
      connection = fresh;
    }
    greet(fresh);
    fresh.start();
  }

  /** Shows the server that this client lives, and what it does by now. */
  void greetAgain() {
    Connection known = connection;
    if (known != null && known.isOpen()) {
      greet(known);
    }
  }

  /** A refusal is an answer too: the requests that follow get it, and tell it their callers. */
  private void greet(Connection over) {
    over.call(
        owner.greeting(),
        GREETING_NANOS,
        new Call.Receiver() {
          @Override
          public void answered(Frame answer) {
            if (!over.equals(greeted)) {
              connected(over);
            }
          }

          @Override
          public void lost(IOException why, boolean written) {
            over.close(why);
          }
        });
    over.flushLater();
  }

  private void connected(Connection over) {
    log.info("Connected to {}", this);
    failure = null;
    greeted = over;
    transport.tell(events -> events.connected(name));
    wake();
  }

  /** A name server says where it is. */
  void isAt(Address told) {
    Connection last;
    synchronized (this) {
      if (told.equals(address)) {
        return;
      }
      address = told;
      last = connection;
    }
    if (last != null) {
      last.close(new IOException("it has moved"));
      connect();
    }
  }

  void sweep(long nowNanos) {
    Connection last = connection;
    if (last != null && last.sweep(nowNanos)) {
      avoid();
    }
    wake();
  }

  @Override
  public int asked(Frame request) {
    return owner.asked(this, request);
  }

  @Override
  public void ended(Connection ended, IOException why) {
    boolean news = failure == null && !transport.isClosed();
    failure = why;
    if (news) {
      log.info("No connection to {}: {}", this, why.toString());
    }
    if (ended.equals(greeted)) {
      lostNanos = transport.clock().nanos();
      transport.tell(events -> events.disconnected(name));
    }
  }

  /** After the transport was closed. */
  void close() {
    Connection last;
    synchronized (this) {
      last = connection;
    }
    if (last != null) {
      last.close(new IOException("the client was closed"));
    }
    wake();
  }

  /**
   * The first sound one, from a place in the list on; if none is, the one at that place. Those
   * before it are sought meanwhile.
   */
  static Link choose(List<Link> links, int from) {
    for (int i = 0; i < links.size(); i++) {
      Link link = links.get(Math.floorMod(from + i, links.size()));
      if (link.isSound()) {
        return link;
      }
      link.search();
    }
    return links.get(Math.floorMod(from, links.size()));
  }

  @Override
  public String toString() {
    return name + " at " + address;
  }
}
