package io.escrowmq.benchmarks.keys;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.keys.shared.KeyedBroker;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntPredicate;

/** The method of one turn. It waits, fails for some keys, and verifies the order of each key. */
final class KeyWorkload implements KeyedBroker.MessageHandler {
  static final Duration CALL_TIME = Duration.ofMillis(10);
  private static final int BODY_BYTES = 100;

  private final IntPredicate failing;
  private final AtomicIntegerArray nextSequences;
  private final LongAdder effects = new LongAdder();
  private final CountDownLatch firstEffect = new CountDownLatch(1);
  private final AtomicReference<String> violation = new AtomicReference<>("");

  KeyWorkload(int keys, IntPredicate failing) {
    this.failing = failing;
    this.nextSequences = new AtomicIntegerArray(keys);
  }

  /** Returns a key's message with this sequence number, which counts from 0. */
  static KeyedBroker.KeyedMessage message(int key, int sequence) {
    return new KeyedBroker.KeyedMessage(
        "key-" + key, ByteBuffer.allocate(BODY_BYTES).putInt(key).putInt(sequence));
  }

  @Override
  public void handle(byte[] body) throws InterruptedException {
    ByteBuffer fields = ByteBuffer.wrap(body);
    int key = fields.getInt();
    int sequence = fields.getInt();
    int expected = nextSequences.get(key);
    if (sequence > expected) {
      violation.compareAndSet(
          "",
          BenchmarkSetup.format(
              "message %d of key %d began before %d had ended", sequence, key, expected));
    }
    Thread.sleep(CALL_TIME);
    if (failing.test(key)) {
      throw new IllegalStateException("the benchmark lets key " + key + " fail");
    }
    if (nextSequences.compareAndSet(key, sequence, sequence + 1)) {
      effects.increment();
      firstEffect.countDown();
    }
  }

  /** Returns the number of successful calls, without duplicates. */
  long effects() {
    return effects.sum();
  }

  boolean awaitFirstEffect(Duration timeout) throws InterruptedException {
    return firstEffect.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Describes the first call that was out of order. */
  Optional<String> violation() {
    return Optional.ofNullable(violation.get()).filter(it -> !it.isEmpty());
  }
}
