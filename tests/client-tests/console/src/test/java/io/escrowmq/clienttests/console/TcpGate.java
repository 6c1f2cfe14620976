package io.escrowmq.clienttests.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Forwards a loopback port to a test's server, and keeps the port while that server is "down". */
final class TcpGate implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(TcpGate.class);

  enum State {
    OPEN,
    /** Connections are closed at once. */
    CLOSED,
    /** Connections get no response. */
    SILENT
  }

  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private volatile State state = State.OPEN;

  TcpGate(int target) throws IOException {
    listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(() -> accept(target));
  }

  int port() {
    return listener.getLocalPort();
  }

  /** Also closes the open connections, unless the state stays the same. */
  void set(State next) {
    if (state != next) {
      state = next;
      sockets.forEach(this::drop);
    }
  }

  private void accept(int target) {
    try {
      while (true) {
        Socket client = listener.accept();
        sockets.add(client);
        if (state == State.CLOSED) {
          drop(client);
        } else if (state == State.OPEN) {
          Socket server = new Socket(InetAddress.getLoopbackAddress(), target);
          Thread.ofVirtual().start(() -> copy(client, server));
          Thread.ofVirtual().start(() -> copy(server, client));
        }
      }
    } catch (IOException e) {
      log.debug("the gate has stopped", e);
    }
  }

  private void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      log.debug("a connection has ended", e);
    } finally {
      drop(from);
      drop(to);
    }
  }

  private void drop(Socket socket) {
    sockets.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    sockets.forEach(this::drop);
  }
}
