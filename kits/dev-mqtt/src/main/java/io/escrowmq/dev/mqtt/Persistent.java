package io.escrowmq.dev.mqtt;

import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** A client that connects again and again, and insists that its session is still there. */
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

  /** Uses a connection until it ends. */
  abstract void use(Device connected);

  /** Begins, on a thread of its own. */
  public final void start() {
    thread.start();
  }

  private void run() {
    int welcomed = 0;
    while (!closed) {
      try (Device next = Device.greeting(servers.get(), greeting)) {
        device = Optional.of(next);
        if (!closed && !next.welcome().resumed() && welcomed > 0) {
          fault("its session is gone at connection " + welcomed);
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

  /** What the server did against the standard. */
  public final List<String> faults() {
    return List.copyOf(faults);
  }

  /** How often it was connected. */
  public final int connections() {
    return connections;
  }

  /** Cuts its connection; it makes another one. */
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
