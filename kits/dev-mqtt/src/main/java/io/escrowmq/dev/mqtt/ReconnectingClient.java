package io.escrowmq.dev.mqtt;

import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** A client that keeps reconnecting, and records a fault if the server has lost its session. */
public abstract class ReconnectingClient implements AutoCloseable {

  private static final long RECONNECT_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Supplier<InetSocketAddress> servers;
  private final ConnectBuilder connectBuilder;
  private final Thread thread = Thread.ofVirtual().unstarted(this::run);
  private final List<String> faults = new CopyOnWriteArrayList<>();
  private volatile Optional<MqttTestClient> mqttTestClient = Optional.empty();
  private volatile boolean closed;
  private volatile int connections;

  ReconnectingClient(Supplier<InetSocketAddress> servers, ConnectBuilder connectBuilder) {
    this.servers = servers;
    this.connectBuilder = connectBuilder;
  }

  /** Uses a connection until it is closed. */
  abstract void use(MqttTestClient connected);

  /** Starts the client on its own thread. */
  public final void start() {
    thread.start();
  }

  private void run() {
    int accepted = 0;
    while (!closed) {
      try (MqttTestClient next = MqttTestClient.connect(servers.get(), connectBuilder)) {
        mqttTestClient = Optional.of(next);
        if (!closed && !next.expectAccepted().sessionPresent() && accepted > 0) {
          fault("the session was lost at connection " + accepted);
        }
        connections = ++accepted;
        if (!closed) {
          use(next);
        }
      } catch (UncheckedIOException _) {
        LockSupport.parkNanos(RECONNECT_BACKOFF_NANOS);
      } catch (RuntimeException e) {
        fault(e.toString());
        return;
      }
    }
  }

  final void fault(String description) {
    faults.add(description);
  }

  /** Returns a description of each violation of the MQTT standard that this client has observed. */
  public final List<String> faults() {
    return List.copyOf(faults);
  }

  /** Returns the number of connections so far. */
  public final int connections() {
    return connections;
  }

  /** Closes the current connection. The client then reconnects. */
  public final void dropConnection() {
    mqttTestClient.ifPresent(MqttTestClient::close);
  }

  @Override
  public final void close() {
    closed = true;
    dropConnection();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
