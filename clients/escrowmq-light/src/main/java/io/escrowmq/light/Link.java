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
 * A channel to a broker or a name server, over one connection at a time. A connection is used only after the server has responded to the handshake request, because a paused server also accepts connections, and the outcome of any request written to that server would be unknown. Thread-safe and non-blocking.
 */
final class Link implements Connection.Watcher {

  private static final Logger log = LoggerFactory.getLogger(Link.class);

  /**
   * Slightly shorter than the sweep interval.
   */
  private static final long EAGER_NANOS = TimeUnit.MILLISECONDS.toNanos(90);

  /**
   * Longer than a leader election. After this time, the client reconnects only once per second.
   */
  private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * Long enough for a JVM's first TLS handshake on a busy machine.
   */
  private static final long GREETING_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final String name;
  private final Transport transport;
  private final Owner owner;
  private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
  private volatile Address address;

  /**
   * The latest connection. Written only while holding the lock on {@code this}.
   */
  private volatile @Nullable Connection connection;

  private volatile @Nullable Connection greeted;
  private volatile @Nullable IOException failure;
  private volatile long lostNanos;
  private volatile long nextSearchNanos;
  private volatile long avoidedUntilNanos;

  /**
   * The behavior that differs between brokers and name servers. Methods must not block.
   */
  interface Owner {
    /**
     * Returns the first request to send on each connection.
     */
    Request greeting();

    /**
     * Handles a request from the server; see {@link Connection.Watcher#asked}.
     */
    int asked(Link from, Frame request);

    /**
     * Looks up whether the server's address has changed.
     */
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

  /**
   * Returns the usable connection, or null if there is none.
   */
  @Nullable Connection ready() {
    Connection known = greeted;
    return known != null && known.isOpen() ? known : null;
  }

  /**
   * Whether the channel has a usable connection and has not recently been marked unhealthy.
   */
  boolean isSound() {
    return ready() != null && transport.clock().nanos() - avoidedUntilNanos >= 0;
  }

  /**
   * Called when the server rejects requests or is slow. Other servers are preferred for one second, and the address is looked up again.
   */
  void avoid() {
    avoidedUntilNanos = transport.clock().nanos() + SECOND_NANOS;
    search();
  }

  /**
   * Returns the reason why the last connection closed, or null if a connection has been established since.
   */
  @Nullable IOException failure() {
    return failure;
  }

  /**
   * Runs the task when a connection becomes usable, or at the next sweep.
   */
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

  /**
   * Looks up the server's address and connects if there is no connection. Rate-limited.
   */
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

  /**
   * Repeats the handshake request as a heartbeat, which also reports the client's current state.
   */
  void greetAgain() {
    Connection known = connection;
    if (known != null && known.isOpen()) {
      greet(known);
    }
  }

  /**
   * An error response also completes the handshake: later requests get the same error and report it to their callers.
   */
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

  /**
   * Applies an address reported by a name server, and reconnects if the address has changed.
   */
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
      last.close(new IOException("the server has moved"));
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

  /**
   * Must be called after the transport is closed.
   */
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
   * Returns the first healthy channel, starting at index {@code from}, or the channel at that index if none is healthy. Triggers a reconnect for each skipped channel.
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
