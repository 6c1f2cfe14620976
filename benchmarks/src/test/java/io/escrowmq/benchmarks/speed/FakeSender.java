package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MessageSender;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** A sender whose asynchronous methods are given as functions. */
record FakeSender(Supplier<Future<?>> withFuture, Predicate<Consumer<Throwable>> withCallback)
    implements MessageSender {

  static FakeSender ofFutures(Supplier<Future<?>> send) {
    return new FakeSender(send, _ -> false);
  }

  static FakeSender ofCallbacks(Predicate<Consumer<Throwable>> send) {
    return new FakeSender(() -> null, send);
  }

  @Override
  public Future<?> trySend() {
    return withFuture.get();
  }

  @Override
  public boolean trySend(Consumer<Throwable> completion) {
    return withCallback.test(completion);
  }

  @Override
  public void sendAndWait() {
    throw new UnsupportedOperationException();
  }

  @Override
  public void close() {}
}
