package io.escrowmq.dev.mqtt;

import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * A client that keeps reconnecting, and records a fault if the server has lost its session.
 */
public abstract class Persistent implements AutoCloseable {

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Supplier<InetSocketAddress> servers;
  private final Greeting greeting;
  private final Thread thread = Thread.ofVirtual().unstarted(this::run);
  private final List<String> faults = new CopyOnWriteArrayList<>();
  private volatile Optional<Device> device = Optional.empty();
  private volatile boolean closed;
  private volatile int connections;

  Persistent(Supplier<InetSocketAddress> servers, Greeting greeting) {
    this.servers = servers;
    this.greeting = greeting;
  }

  /**
   * Uses a connection until it is closed.
   */
  abstract void use(Device connected);

  /**
   * Starts the client on its own thread.
   */
  public final void start() {
    thread.start();
  }

  private void run() {
    int welcomed = 0;
    while (!closed) {
      try (Device next = Device.greeting(servers.get(), greeting)) {
        device = Optional.of(next);
        if (!closed && !next.welcome().resumed() && welcomed > 0) {
          fault("the session was lost at connection " + welcomed);
        }
        connections = ++welcomed;
        if (!closed) {
          use(next);
        }
      } catch (UncheckedIOException _) {
        LockSupport.parkNanos(PAUSE_NANOS);
      } catch (RuntimeException e) {
        fault(e.toString());
        return;
      }
    }
  }

  final void fault(String what) {
    faults.add(what);
  }

  /**
   * Returns the server's violations of the standard.
   */
  public final List<String> faults() {
    return List.copyOf(faults);
  }

  /**
   * Returns the number of connections so far.
   */
  public final int connections() {
    return connections;
  }

  /**
   * Closes the current connection. The client then reconnects.
   */
  public final void cut() {
    device.ifPresent(Device::close);
  }

  @Override
  public final void close() {
    closed = true;
    cut();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
