package io.escrowmq.server.process;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** A TCP forwarder on the loopback interface that can be slowed down and cut. Thread-safe. */
public final class SimulatedLine implements AutoCloseable {

  private static final int CHUNK_BYTES = 1_400;
  private static final int UNLIMITED_CHUNK_BYTES = 64 * 1024;
  private static final int MAX_QUEUED_CHUNKS = 256;

  private final ServerSocket listener;
  private final Supplier<String> target;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final AtomicLong bytes = new AtomicLong();
  private volatile boolean cut;
  private volatile long nanosPerByte;
  private volatile long delayNanos;
  private volatile int chunkBytes = CHUNK_BYTES;

  /** Bytes in transit, and the time at which to deliver them. An empty chunk ends the stream. */
  private record Chunk(ByteBuffer data, long dueNanos) {}

  private interface Transfer {
    void run() throws IOException, InterruptedException;
  }

  /** Forwards each connection to the {@code host:port} that the supplier returns at that time. */
  public SimulatedLine(Supplier<String> target) throws IOException {
    this(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), target);
  }

  /** Like {@link #SimulatedLine(Supplier)}, but listens at the given address. */
  public SimulatedLine(InetSocketAddress address, Supplier<String> target) throws IOException {
    this.listener = new ServerSocket(address.getPort(), 0, address.getAddress());
    this.target = target;
    start(
        () -> {
          while (!listener.isClosed()) {
            forward(listener.accept());
          }
        },
        () -> {});
  }

  /** Returns the address to connect to, as {@code host:port}. */
  public String address() {
    return listener.getInetAddress().getHostAddress() + ":" + listener.getLocalPort();
  }

  /** Limits the bandwidth in each direction of each connection, and adds a round-trip time. */
  public void slowDown(long bytesPerSecond, Duration roundTrip) {
    nanosPerByte = TimeUnit.SECONDS.toNanos(1) / bytesPerSecond;
    delayNanos = roundTrip.toNanos() / 2;
  }

  /**
   * Adds a round-trip time without limiting the bandwidth. New connections forward large chunks,
   * which takes less processor time.
   */
  public void delay(Duration roundTrip) {
    chunkBytes = UNLIMITED_CHUNK_BYTES;
    slowDown(Long.MAX_VALUE, roundTrip);
  }

  /** Returns the bytes delivered so far in both directions, without TCP headers. */
  public long bytes() {
    return bytes.get();
  }

  /** Drops all connections with their data in flight, and refuses new ones. */
  public void cut() {
    cut = true;
    sockets.forEach(this::drop);
  }

  /** Accepts connections again. */
  public void restore() {
    cut = false;
  }

  private void forward(Socket client) {
    Socket server = new Socket();
    sockets.addAll(List.of(client, server));
    Runnable dropBoth = () -> List.of(client, server).forEach(this::drop);
    start(
        () -> {
          if (!cut) {
            String[] address = target.get().split(":", -1);
            server.connect(new InetSocketAddress(address[0], Integer.parseInt(address[1])));
            start(() -> deliver(server, client), dropBoth);
            deliver(client, server);
          }
        },
        dropBoth);
  }

  private void deliver(Socket from, Socket to) throws IOException, InterruptedException {
    to.setTcpNoDelay(true);
    BlockingQueue<Chunk> chunks = new LinkedBlockingQueue<>();
    Semaphore room = new Semaphore(MAX_QUEUED_CHUNKS);
    Thread reader =
        start(
            () -> receive(from, chunks, room),
            () -> chunks.add(new Chunk(ByteBuffer.allocate(0), 0)));
    try {
      for (Chunk chunk = chunks.take(); chunk.data().hasRemaining(); chunk = chunks.take()) {
        TimeUnit.NANOSECONDS.sleep(chunk.dueNanos() - System.nanoTime());
        to.getOutputStream().write(chunk.data().array(), 0, chunk.data().limit());
        bytes.addAndGet(chunk.data().limit());
        room.release();
      }
    } finally {
      reader.interrupt();
    }
  }

  private void receive(Socket from, BlockingQueue<Chunk> chunks, Semaphore room)
      throws IOException, InterruptedException {
    byte[] buffer = new byte[chunkBytes];
    long sentNanos = System.nanoTime();
    InputStream in = from.getInputStream();
    for (int count = in.read(buffer); count > 0; count = in.read(buffer)) {
      sentNanos = Math.max(sentNanos, System.nanoTime()) + count * nanosPerByte;
      room.acquire();
      chunks.add(new Chunk(ByteBuffer.wrap(Arrays.copyOf(buffer, count)), sentNanos + delayNanos));
    }
  }

  private static Thread start(Transfer transfer, Runnable afterwards) {
    Thread thread =
        new Thread(
            () -> {
              try {
                transfer.run();
              } catch (IOException | InterruptedException e) {
                // One side is gone; the other side learns that from its closed socket.
              } finally {
                afterwards.run();
              }
            },
            "simulated-line");
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  private void drop(Socket socket) {
    sockets.remove(socket);
    closeUnchecked(socket);
  }

  private static void closeUnchecked(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    cut();
    closeUnchecked(listener);
  }
}
