package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Forwards connections to an S3 server on the loopback interface, and injects faults. Works on
 * bytes, so that signatures stay valid. Thread-safe.
 */
final class FaultyS3Proxy implements AutoCloseable {
  /** A read of more bytes than this ends in a body, and not in the headers. */
  private static final int MAX_HEADER_BYTES = 2048;

  private static final byte[] SLOW_DOWN =
      "HTTP/1.1 503 Slow Down\r\nConnection: close\r\nContent-Length: 0\r\n\r\n".getBytes(UTF_8);

  enum Fault {
    NONE,
    HANG,
    STATUS_503,
    CHANGED_UPLOAD,
    CHANGED_DOWNLOAD
  }

  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final AtomicLong injected = new AtomicLong();
  private final Semaphore uploads = new Semaphore(0);
  private volatile Fault fault = Fault.NONE;

  private interface Transfer {
    void run() throws IOException;
  }

  FaultyS3Proxy(int targetPort) throws IOException {
    start(() -> {
      while (!listener.isClosed()) {
        Socket client = listener.accept();
        Socket server = new Socket(InetAddress.getLoopbackAddress(), targetPort);
        start(() -> forward(client, server, Fault.CHANGED_UPLOAD));
        start(() -> forward(server, client, Fault.CHANGED_DOWNLOAD));
      }
    });
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  void set(Fault next) {
    fault = next;
  }

  /** Returns the number of transfers that a fault has hit. */
  long injected() {
    return injected.get();
  }

  /** Waits until the next upload begins, and returns false after the timeout. */
  boolean awaitUpload(Duration timeout) throws InterruptedException {
    uploads.drainPermits();
    return uploads.tryAcquire(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void forward(Socket from, Socket to, Fault changing) throws IOException {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      byte[] buffer = new byte[64 << 10];
      InputStream in = from.getInputStream();
      for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
        String start = new String(buffer, 0, Math.min(count, 5), UTF_8);
        if (start.equals("PUT /")) {
          uploads.release();
        }
        if (fault == Fault.STATUS_503 && start.equals("HTTP/")) {
          // The server has executed the request, which is the harder case.
          injected.incrementAndGet();
          to.getOutputStream().write(SLOW_DOWN);
          return;
        }
        if (fault == changing && count > MAX_HEADER_BYTES) {
          injected.incrementAndGet();
          buffer[count - 1] ^= 1;
        }
        hangIfRequested();
        to.getOutputStream().write(buffer, 0, count);
      }
    }
  }

  private void hangIfRequested() {
    if (fault == Fault.HANG) {
      injected.incrementAndGet();
    }
    while (fault == Fault.HANG) {
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }
  }

  private static void start(Transfer transfer) {
    Thread.startVirtualThread(() -> {
      try {
        transfer.run();
      } catch (IOException _) {
        // One side has disconnected. Closing the sockets tells the other side.
      }
    });
  }

  @Override
  public void close() throws IOException {
    fault = Fault.NONE;
    listener.close();
  }
}
