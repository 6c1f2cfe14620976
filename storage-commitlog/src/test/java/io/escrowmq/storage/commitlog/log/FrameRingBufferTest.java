package io.escrowmq.storage.commitlog.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/**
 * Verifies the ring buffer's claims, wrap-around, capacity limit and closing, also with concurrent
 * writers.
 */
class FrameRingBufferTest {

  private static final int CAPACITY = 1 << 16;
  private static final Claim PADDING = new Claim(-1, -1, 0);

  /** An entry that a writer has published. */
  private record Claim(int writer, int number, int bytes) {}

  @Test
  void entriesComeInClaimOrderWhenTheyArePublished() {
    FrameRingBuffer<Claim> frameRingBuffer = new FrameRingBuffer<>(CAPACITY, PADDING);
    long first = frameRingBuffer.claim(64);
    long second = frameRingBuffer.claim(128);
    frameRingBuffer.publish(second, new Claim(0, 2, 128));
    assertThat(frameRingBuffer.peek()).as("the first claim is not published").isNull();
    frameRingBuffer.publish(first, new Claim(0, 1, 64));
    assertThat(frameRingBuffer.peek()).isEqualTo(new Claim(0, 1, 64));
    frameRingBuffer.advance(64);
    assertThat(frameRingBuffer.peek()).isEqualTo(new Claim(0, 2, 128));
    frameRingBuffer.advance(128);
    assertThat(frameRingBuffer.peek()).isNull();
    assertThat(frameRingBuffer.head()).isEqualTo(192);
  }

  @Test
  void aClaimNeverWraps() {
    FrameRingBuffer<Claim> frameRingBuffer = new FrameRingBuffer<>(CAPACITY, PADDING);
    int bytes = frameRingBuffer.maxClaimBytes() - 64;
    for (int i = 0; i < 100; i++) {
      long claim = frameRingBuffer.claim(bytes);
      assertThat(claim).isNotNegative();
      assertThat(frameRingBuffer.offset(claim) + bytes).isLessThanOrEqualTo(CAPACITY);
      frameRingBuffer.publish(claim, new Claim(0, i, bytes));
      assertThat(frameRingBuffer.peek()).isEqualTo(new Claim(0, i, bytes));
      frameRingBuffer.advance(bytes);
      frameRingBuffer.release(frameRingBuffer.head());
    }
    assertThat(frameRingBuffer.usedBytes()).isZero();
  }

  @Test
  void aFullRingRefusesUntilRoomIsGivenBack() {
    FrameRingBuffer<Claim> frameRingBuffer = new FrameRingBuffer<>(CAPACITY, PADDING);
    for (int i = 0; i < CAPACITY / 4096; i++) {
      frameRingBuffer.publish(frameRingBuffer.claim(4096), new Claim(0, i, 4096));
    }
    assertThat(frameRingBuffer.claim(64)).isEqualTo(FrameRingBuffer.NO_ROOM);
    assertThat(frameRingBuffer.usedBytes()).isEqualTo(CAPACITY);
    assertThat(frameRingBuffer.peek()).isNotNull();
    frameRingBuffer.advance(4096);
    assertThat(frameRingBuffer.claim(64))
        .as("taken, but not written yet")
        .isEqualTo(FrameRingBuffer.NO_ROOM);
    frameRingBuffer.release(frameRingBuffer.head());
    assertThat(frameRingBuffer.claim(64)).isEqualTo(CAPACITY);
  }

  @Test
  void aClosedRingRefusesAndIsDrainedOnceEverythingWasTaken() {
    FrameRingBuffer<Claim> frameRingBuffer = new FrameRingBuffer<>(CAPACITY, PADDING);
    long claim = frameRingBuffer.claim(64);
    frameRingBuffer.stopClaims();
    frameRingBuffer.stopClaims();
    assertThat(frameRingBuffer.claim(64)).isEqualTo(FrameRingBuffer.CLOSED);
    assertThat(frameRingBuffer.isDrained()).as("a claim is a promise").isFalse();
    frameRingBuffer.publish(claim, new Claim(0, 0, 64));
    assertThat(frameRingBuffer.peek()).isNotNull();
    frameRingBuffer.advance(64);
    assertThat(frameRingBuffer.isDrained()).isTrue();
  }

  @Test
  void aSizeThatIsNoPowerOfTwoIsRefused() {
    assertThatThrownBy(() -> new FrameRingBuffer<>(100_000, PADDING))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("100000");
  }

  @Test
  void racingWritersLoseNothingAndKeepTheirOwnOrder() throws InterruptedException {
    int writers = 4;
    int each = 5_000;
    AtomicReference<Throwable> failure = new AtomicReference<>();
    FrameRingBuffer<Claim> frameRingBuffer = new FrameRingBuffer<>(CAPACITY, PADDING);
    List<Thread> threads = new ArrayList<>();
    for (int w = 0; w < writers; w++) {
      int writer = w;
      threads.add(
          Thread.ofPlatform()
              .uncaughtExceptionHandler((thread, thrown) -> failure.set(thrown))
              .start(() -> write(frameRingBuffer, writer, each)));
    }
    int[] next = new int[writers];
    for (int taken = 0; taken < writers * each; ) {
      Claim claim = frameRingBuffer.peek();
      if (claim == null) {
        assertThat(failure).hasValue(null);
        LockSupport.parkNanos(1_000);
        continue;
      }
      assertThat(claim.number()).isEqualTo(next[claim.writer()]++);
      checkBytes(frameRingBuffer, claim);
      frameRingBuffer.advance(claim.bytes());
      frameRingBuffer.release(frameRingBuffer.head());
      taken++;
    }
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(frameRingBuffer.peek()).isNull();
  }

  private static void write(FrameRingBuffer<Claim> frameRingBuffer, int writer, int count) {
    Random random = new Random(writer);
    ByteBuffer view = frameRingBuffer.view();
    for (int number = 0; number < count; number++) {
      int bytes = 64 * (1 + random.nextInt(20));
      long claim = frameRingBuffer.claim(bytes);
      while (claim == FrameRingBuffer.NO_ROOM) {
        LockSupport.parkNanos(1_000);
        claim = frameRingBuffer.claim(bytes);
      }
      for (int i = 0; i < bytes; i += Integer.BYTES) {
        view.putInt(frameRingBuffer.offset(claim) + i, writer * 1_000_000 + number);
      }
      frameRingBuffer.publish(claim, new Claim(writer, number, bytes));
    }
  }

  private static void checkBytes(FrameRingBuffer<Claim> frameRingBuffer, Claim claim) {
    ByteBuffer view = frameRingBuffer.view();
    int at = frameRingBuffer.offset(frameRingBuffer.head());
    int wanted = claim.writer() * 1_000_000 + claim.number();
    for (int i = 0; i < claim.bytes(); i += Integer.BYTES) {
      if (view.getInt(at + i) != wanted) {
        throw new AssertionError("foreign bytes in the claim " + claim);
      }
    }
  }
}
