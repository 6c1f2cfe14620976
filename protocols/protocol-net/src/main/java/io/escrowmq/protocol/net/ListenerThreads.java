package io.escrowmq.protocol.net;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Who works for a listener: event loops for its connections, and a virtual thread for each task
 * that blocks. Thread-safe.
 */
public final class ListenerThreads implements AutoCloseable {

  /** So long a connection that ends stays open for a peer that has not read all answers. */
  public static final Duration LAST_BYTES = Duration.ofSeconds(2);

  private final EventLoopGroup loops;
  private final ExecutorService blocking;

  /**
   * Threads that do nothing yet.
   *
   * @param protocol what they are called after
   */
  ListenerThreads(int eventLoops, String protocol) {
    this.blocking =
        Executors.newThreadPerTaskExecutor(
            Thread.ofVirtual().name(protocol + "-request-", 0).factory());
    this.loops =
        new MultiThreadIoEventLoopGroup(
            eventLoops,
            Thread.ofPlatform().name(protocol + "-loop-", 0).factory(),
            Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
  }

  /** A socket to listen with, for these event loops. */
  static ServerChannel newListener() {
    return Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
  }

  /** For connections. */
  public EventLoopGroup loops() {
    return loops;
  }

  /** For tasks that may block. */
  public ExecutorService blocking() {
    return blocking;
  }

  /** What peers do wrong, told in lines of a log. */
  PeerFaults faults(Consumer<String> log) {
    return new PeerFaults(log, this::atPeriodEnd);
  }

  private void atPeriodEnd(Runnable summary) {
    if (!loops.isShuttingDown()) {
      var _ = loops.schedule(summary, PeerFaults.PERIOD.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  /** Runs a task on an event loop, again and again. It must not block. */
  public void every(Duration time, Runnable task) {
    long ms = time.toMillis();
    var _ = loops.scheduleWithFixedDelay(task, ms, ms, TimeUnit.MILLISECONDS);
  }

  /** The same for a task that may block. */
  public void everyBlocking(Duration time, Runnable task) {
    every(time, () -> blocking.execute(task));
  }

  /** Ends them, once the connections are closed. */
  @Override
  public void close() {
    loops
        .shutdownGracefully(0, LAST_BYTES.toMillis(), TimeUnit.MILLISECONDS)
        .awaitUninterruptibly();
    // Last: the end of a connection is itself a task, it tells the broker.
    blocking.shutdown();
    try {
      if (!blocking.awaitTermination(LAST_BYTES.toMillis(), TimeUnit.MILLISECONDS)) {
        blocking.shutdownNow();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
