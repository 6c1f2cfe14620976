package io.escrowmq.storage.jdbc;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A TCP proxy that can act like a host that has lost power: it drops all traffic, and closes no
 * connection. Connections from before the outage stay dead afterwards.
 */
final class BlackHoleProxy implements AutoCloseable {

  private final ServerSocket listening;
  private volatile int serverPort;
  private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();

  /**
   * Incremented at the start and the end of each outage. A connection works only while the value is
   * the one at its creation.
   */
  private final AtomicInteger age = new AtomicInteger();

  BlackHoleProxy(int serverPort) throws IOException {
    this.serverPort = serverPort;
    this.listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.ofVirtual().start(this::accept);
  }

  int port() {
    return listening.getLocalPort();
  }

  /** Sends new connections to another server, and leaves the open ones where they are. */
  void redirect(int port) {
    serverPort = port;
  }

  void vanish() {
    age.incrementAndGet();
  }

  void comeBack() {
    age.incrementAndGet();
  }

  @Override
  public void close() throws IOException {
    listening.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listening.accept();
        Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
        sockets.add(client);
        sockets.add(server);
        int born = age.get();
        Thread.ofVirtual().start(() -> relay(client, server, born));
        Thread.ofVirtual().start(() -> relay(server, client, born));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private void relay(Socket from, Socket to, int born) {
    byte[] buffer = new byte[8192];
    try {
      for (int n = from.getInputStream().read(buffer);
          n >= 0;
          n = from.getInputStream().read(buffer)) {
        // Odd values are outages.
        if (born == age.get() && born % 2 == 0) {
          to.getOutputStream().write(buffer, 0, n);
        }
      }
      if (born == age.get()) {
        to.close();
      }
    } catch (IOException ended) {
      // One side has disconnected.
    }
  }
}
