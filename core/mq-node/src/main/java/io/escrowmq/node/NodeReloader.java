package io.escrowmq.node;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a standalone node whose store has lost writes that the node's in-memory state still
 * reflects. The new node loads all its state from the store, and listens on the same ports.
 * Thread-safe.
 */
public final class NodeReloader implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(NodeReloader.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final Function<NodeSettings, EscrowNode> starter;
  private final Duration shutdownGrace;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile @Nullable EscrowNode node;
  private volatile String failure = "";

  private NodeReloader(EscrowNode node, Function<NodeSettings, EscrowNode> starter) {
    this.node = node;
    this.starter = starter;
    this.shutdownGrace = node.settings().shutdownGrace();
  }

  /** Takes over a running node, and watches it until {@link #close}. */
  public static NodeReloader watch(EscrowNode node, Function<NodeSettings, EscrowNode> starter) {
    NodeReloader reloader = new NodeReloader(node, starter);
    Thread.ofPlatform().daemon().name("node-reloader").start(reloader::run);
    return reloader;
  }

  /** Returns the current node; empty while it is being replaced. */
  public Optional<EscrowNode> node() {
    return Optional.ofNullable(node);
  }

  /** Returns the error text for requests that arrive while the node is being replaced. */
  public String unavailableReason() {
    String last = failure;
    return "the server is reloading its state, because its database has gone back in time"
        + (last.isEmpty() ? "" : "; the last attempt failed: " + last);
  }

  private void run() {
    try {
      while (!BackgroundWork.THREADS.await(closing::await, POLL_INTERVAL)) {
        EscrowNode current = node;
        if (current != null && current.needsReload()) {
          reload(current);
        }
      }
    } finally {
      ended.countDown();
    }
  }

  private void reload(EscrowNode stale) {
    log.warn("reloading all state from the store; clients are disconnected and have to reconnect");
    NodeSettings settings = stale.boundPorts().applyTo(stale.settings());
    node = null;
    stale.close();
    failure = "";
    Duration pause = Duration.ZERO;
    while (!BackgroundWork.THREADS.await(closing::await, pause) && !tryStart(settings)) {
      pause = RETRY_INTERVAL;
    }
  }

  private boolean tryStart(NodeSettings settings) {
    EscrowNode started;
    try {
      started = starter.apply(settings);
    } catch (RuntimeException e) { // top of the thread: the next attempt may succeed
      String reason = String.valueOf(e.getMessage());
      if (!reason.equals(failure)) {
        log.error("the state cannot be reloaded yet; retrying every second: {}", reason);
      }
      failure = reason;
      return false;
    }
    node = started;
    if (closing.getCount() == 0) {
      started.close();
    } else {
      log.info("the state has been reloaded; the server accepts messages again");
    }
    return true;
  }

  /** Stops watching, and closes the current node. */
  @Override
  public void close() {
    closing.countDown();
    if (!BackgroundWork.THREADS.await(ended::await, shutdownGrace.plus(ShutdownDeadline.SLACK))) {
      log.warn("the reload is still waiting for the database; the server stops without it");
    }
    node().ifPresent(EscrowNode::close);
  }
}
