package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MessageSender;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/**
 * Sends without waiting, and checks the result of every send. The sending thread keeps the futures
 * in its own queue instead of registering callbacks, so this class adds no allocation and no atomic
 * update per message.
 */
final class PipelinedLoad implements SendLoad {

  private static final int MAX_IN_FLIGHT_MESSAGES = 1 << 18;
  private static final int MAX_IN_FLIGHT_BYTES = 64 << 20;

  /** The number of messages that are sent between two readings of the clock. */
  private static final int BURST_MESSAGES = 64;

  private final MessageSender sender;
  private final ArrayDeque<Future<?>> inFlight = new ArrayDeque<>();
  private final int window;

  PipelinedLoad(MessageSender sender, int bodyBytes) {
    this.sender = sender;
    this.window = Math.min(MAX_IN_FLIGHT_MESSAGES, MAX_IN_FLIGHT_BYTES / bodyBytes);
  }

  @Override
  public long run(Duration length, long maxMessages)
      throws ExecutionException, InterruptedException {
    long deadline = System.nanoTime() + length.toNanos();
    long sent = 0;
    do {
      int burst = (int) Math.min(BURST_MESSAGES, maxMessages - sent);
      for (int i = 0; i < burst; i++) {
        sendOne();
      }
      sent += burst;
      while (!inFlight.isEmpty() && inFlight.getFirst().isDone()) {
        awaitOldest();
      }
    } while (sent < maxMessages && System.nanoTime() - deadline < 0);
    while (!inFlight.isEmpty()) {
      awaitOldest();
    }
    return sent;
  }

  private void sendOne() throws ExecutionException, InterruptedException {
    while (true) {
      while (inFlight.size() >= window) {
        awaitOldest();
      }
      Future<?> result = sender.trySend();
      if (result != null) {
        inFlight.addLast(result);
        return;
      }
      if (inFlight.isEmpty()) {
        throw new IllegalStateException("the client refuses a send although none is in flight");
      }
      // A refusal costs an exception, so make room for many sends. The client's limit can grow.
      for (int left = 1 + inFlight.size() / 16; left > 0; left--) {
        awaitOldest();
      }
    }
  }

  private void awaitOldest() throws ExecutionException, InterruptedException {
    inFlight.removeFirst().get();
  }

  @Override
  public void close() {
    sender.close();
  }
}
