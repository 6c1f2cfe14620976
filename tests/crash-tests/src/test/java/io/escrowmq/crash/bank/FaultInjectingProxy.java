package io.escrowmq.crash.bank;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy that injects faults into the connections between clients and a server. Each port of
 * {@link #HOST} forwards to the same port of {@link #SERVER}, so all addresses work if the server
 * advertises {@link #HOST}. Only one thread may inject faults.
 */
final class FaultInjectingProxy implements AutoCloseable {

  /** The address to which clients connect: a loopback address that differs from the server's. */
  static final String HOST = "127.0.0.2";

  static final String SERVER = "127.0.0.1";

  /** Usually shorter than a heartbeat, so that a reset cuts a request in the middle. */
  private static final int MAX_BYTES_BEFORE_RESET = 400;

  private static final int MAX_DELAY_MS = 1500;
  private static final int BUFFER_BYTES = 8192;
  private static final int CONNECT_TIMEOUT_MS = 3000;

  private final List<ServerSocket> doors = new ArrayList<>();
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

  /** A fault of a connection. */
  enum Trouble {
    /** Reset in the middle of whatever is being sent. */
    RESET,
    /** One direction is closed, and the other stays open. */
    HALF_CLOSE,
    /** Data in both directions is dropped silently until {@link #calm()}. */
    DROP,
    /** Everything arrives late until {@link #calm()}. */
    DELAY
  }

  /** Forwards one more port of {@link #HOST} to the server. */
  void lead(int port) {
    try {
      ServerSocket door = new ServerSocket();
      door.setReuseAddress(true);
      door.bind(new InetSocketAddress(InetAddress.ofLiteral(HOST), port));
      doors.add(door);
      Thread.ofVirtual().name("network-" + port).start(() -> accept(door));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen at " + HOST + ":" + port, e);
    }
  }

  /**
   * Injects a fault into about half of the open connections, and at least one.
   *
   * @param random selects the connections and the details of the fault
   * @return the number of affected connections
   */
  int spoil(Trouble trouble, Random random) {
    List<Connection> chosen = new ArrayList<>(connections);
    Collections.shuffle(chosen, random);
    chosen.subList((chosen.size() + 1) / 2, chosen.size()).clear();
    for (Connection connection : chosen) {
      connection.spoil(trouble, random);
    }
    return chosen.size();
  }

  /** Ends all faults. Delayed data is delivered, and connections that dropped data are reset. */
  void calm() {
    connections.forEach(Connection::calm);
  }

  @Override
  public void close() {
    for (ServerSocket door : doors) {
      closeQuietly(door);
    }
    connections.forEach(Connection::reset);
  }

  private void accept(ServerSocket door) {
    while (!door.isClosed()) {
      try {
        open(door.accept(), door.getLocalPort());
      } catch (IOException e) {
        // The listening socket was closed, or the client has disconnected.
        LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
      }
    }
  }

  private void open(Socket client, int port) throws IOException {
    Socket server = new Socket();
    try {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      // Bind to the proxy's address. From the server's address, a socket could connect to itself
      // while the server is down.
      server.bind(new InetSocketAddress(InetAddress.ofLiteral(HOST), 0));
      server.connect(
          new InetSocketAddress(InetAddress.ofLiteral(SERVER), port), CONNECT_TIMEOUT_MS);
    } catch (IOException e) {
      // To the client, this looks like a server that is down.
      resetQuietly(client);
      resetQuietly(server);
      return;
    }
    new Connection(client, server).start();
  }

  private static void resetQuietly(Socket socket) {
    try {
      socket.setSoLinger(true, 0);
    } catch (IOException e) {
      // Closed already.
    }
    closeQuietly(socket);
  }

  private static void closeQuietly(AutoCloseable open) {
    try {
      open.close();
    } catch (Exception e) {
      // The socket is closed already.
    }
  }

  /** One proxied connection, with two sockets and a thread for each direction. */
  private final class Connection {

    private final Socket client;
    private final Socket server;
    private final Flow up;
    private final Flow down;

    Connection(Socket client, Socket server) {
      this.client = client;
      this.server = server;
      up = new Flow(client, server, this);
      down = new Flow(server, client, this);
    }

    void start() {
      connections.add(this);
      Thread.ofVirtual().start(up::run);
      Thread.ofVirtual().start(down::run);
    }

    void spoil(Trouble trouble, Random random) {
      Flow one = random.nextBoolean() ? up : down;
      switch (trouble) {
        case RESET -> one.resetAfter(random.nextInt(MAX_BYTES_BEFORE_RESET));
        case HALF_CLOSE -> one.end();
        case DROP -> {
          up.drops = true;
          down.drops = true;
        }
        case DELAY -> one.delayMs = 1 + random.nextInt(MAX_DELAY_MS);
      }
    }

    void calm() {
      up.delayMs = 0;
      down.delayMs = 0;
      if (up.drops || down.drops) {
        reset();
      }
    }

    void ended() {
      if (up.ended && down.ended) {
        connections.remove(this);
        closeQuietly(client);
        closeQuietly(server);
      }
    }

    void reset() {
      connections.remove(this);
      resetQuietly(client);
      resetQuietly(server);
    }
  }

  /** One direction of a connection. */
  private static final class Flow {

    private final Socket from;
    private final Socket to;
    private final Connection connection;
    private volatile int bytesBeforeReset = Integer.MAX_VALUE;
    private volatile int delayMs;
    private volatile boolean drops;
    private volatile boolean ended;

    Flow(Socket from, Socket to, Connection connection) {
      this.from = from;
      this.to = to;
      this.connection = connection;
    }

    void resetAfter(int bytes) {
      bytesBeforeReset = bytes;
    }

    /** Signals the end of the stream to the receiver, without informing the sender. */
    void end() {
      drops = true;
      try {
        to.shutdownOutput();
      } catch (IOException e) {
        // Closed meanwhile.
      }
    }

    void run() {
      byte[] buffer = new byte[BUFFER_BYTES];
      try {
        InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream();
        int count = in.read(buffer);
        while (count >= 0 && pass(buffer, count, out)) {
          count = in.read(buffer);
        }
        if (count < 0 && !drops) {
          to.shutdownOutput();
        }
        ended = true;
        connection.ended();
      } catch (IOException e) {
        // One side has disconnected, after a kill or an injected fault. Reset the other side too.
        connection.reset();
      }
    }

    /** Forwards the bytes unless a fault drops them, and returns false after a reset. */
    private boolean pass(byte[] buffer, int count, OutputStream out) throws IOException {
      LockSupport.parkNanos(Duration.ofMillis(delayMs).toNanos());
      if (drops) {
        return true;
      }
      int left = bytesBeforeReset;
      if (left == Integer.MAX_VALUE) {
        out.write(buffer, 0, count);
        return true;
      }
      out.write(buffer, 0, Math.min(left, count));
      bytesBeforeReset = left - count;
      if (left > count) {
        return true;
      }
      connection.reset();
      return false;
    }
  }
}
