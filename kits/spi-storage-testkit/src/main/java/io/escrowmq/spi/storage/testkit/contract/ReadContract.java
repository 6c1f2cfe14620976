package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Verifies reads of visible messages: bounds, limits, positions, the lifetime of a result, and the
 * first offset stored at or after a given time.
 */
public abstract class ReadContract extends StorageContract {

  private static final ReadLimits MANY = new ReadLimits(1_000, 1 << 24);

  @Test
  void anUnknownQueueIsEmpty() {
    QueueId unknown = new QueueId("unknown", 3);
    assertThat(bounds(unknown)).isEqualTo(QueueBounds.EMPTY);
    try (MessageBatch batch = storage().log().read(unknown, 0, MANY)) {
      assertThat(batch.messages()).isEmpty();
      assertThat(batch.bounds()).isEqualTo(QueueBounds.EMPTY);
    }
  }

  @Test
  void aReadOutsideTheBoundsIsEmptyAndTellsThem() {
    appendNumbered(10);
    apply(new Mutation.Trim(ORDERS, 4));
    for (long outside : new long[] {-1, 0, 3, 10, 11, Long.MAX_VALUE, Long.MIN_VALUE}) {
      try (MessageBatch batch = storage().log().read(ORDERS, outside, MANY)) {
        assertThat(batch.messages()).as("at %s", outside).isEmpty();
        assertThat(batch.bounds()).isEqualTo(new QueueBounds(4, 10));
      }
    }
    assertThat(offsets(4, MANY)).startsWith(4L);
    assertThat(offsets(9, MANY)).containsExactly(9L);
  }

  @Test
  void aReadStopsAtTheNumberOfMessages() {
    appendNumbered(10);
    assertThat(offsets(2, new ReadLimits(3, 1 << 20)))
        .hasSizeBetween(1, 3)
        .startsWith(2L)
        .isSorted();
    assertThat(offsets(2, new ReadLimits(1, 1 << 20))).containsExactly(2L);
  }

  @Test
  void aReadStopsBeforeTheNumberOfBytesUnlessTheFirstIsLarger() {
    appendNumbered(10);
    int size = readAll(ORDERS).getFirst().size();
    assertThat(offsets(0, new ReadLimits(100, 3 * size + size / 2)))
        .hasSizeBetween(1, 3)
        .startsWith(0L);
    assertThat(offsets(5, new ReadLimits(100, size))).containsExactly(5L);
    assertThat(offsets(5, new ReadLimits(100, 1))).containsExactly(5L);
  }

  @Test
  void everyMessageIsReachedHoweverLargeItIs() {
    int[] sizes = {10, 3_000_000, 0, 70_000, 70_000, 5, 1_000_000};
    for (int size : sizes) {
      appendSized(ORDERS, 1, size);
    }
    long next = 0;
    ReadLimits narrow = new ReadLimits(2, 100_000);
    while (next < sizes.length) {
      try (MessageBatch batch = storage().log().read(ORDERS, next, narrow)) {
        assertThat(batch.messages()).isNotEmpty();
        for (Message message : batch.messages()) {
          Message sent = SampleMessages.sized(ORDERS, sizes[(int) next]);
          assertThat(SampleMessages.unstamped(message).equals(sent))
              .as("message %s", next)
              .isTrue();
          next++;
        }
      }
    }
  }

  @Test
  void appendedAndReleasedMessagesHaveAddresses() {
    hold(id(1), ORDERS, "released");
    Outcome appended = append(ORDERS, "appended");
    Outcome released = apply(new Mutation.Release(id(1)));
    assertThat(textAt(appended.position())).contains("appended");
    assertThat(textAt(released.position())).contains("released");
    assertThat(storage().log().at(released.position()).orElseThrow())
        .isEqualTo(readAll(ORDERS).get(1));
  }

  @Test
  void anAddressThatWasNeverGivenHasNoMessage() {
    List<Long> given = appendNumbered(5).stream().map(Outcome::position).toList();
    for (long position : new long[] {-1, Long.MAX_VALUE, Long.MIN_VALUE, 1L << 40}) {
      assertThat(storage().log().at(position)).as("position %s", position).isEmpty();
    }
    for (long given1 : given) {
      for (long near = given1 - 9; near <= given1 + 9; near++) {
        if (!given.contains(near)) {
          assertThat(storage().log().at(near)).as("position %s", near).isEmpty();
        }
      }
    }
  }

  @Test
  void anAnswerStaysWhileOthersWrite() {
    appendNumbered(50);
    try (MessageBatch batch = storage().log().read(ORDERS, 0, MANY)) {
      List<Message> before = batch.messages().stream().map(Message::copy).toList();
      appendNumbered(200);
      apply(new Mutation.Trim(ORDERS, 250));
      storage().maintenance().retain();
      assertThat(batch.messages()).isEqualTo(before);
    }
  }

  @Test
  void anAnswerMayBeClosedTwiceAndItsCopiesStay() {
    appendNumbered(5);
    MessageBatch batch = storage().log().read(ORDERS, 0, MANY);
    Message copy = batch.messages().getFirst().copy();
    Message first = batch.messages().getFirst();
    batch.close();
    batch.close();
    assertThat(SampleMessages.textOf(copy)).isEqualTo("m0");
    if (engine().detectsUseAfterClose()) {
      assertThatThrownBy(first::copy).isInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void readersFollowAWriter() {
    int count = 400;
    ParallelTasks.of(
        3,
        thread -> {
          if (thread == 0) {
            fillByFours(count);
            return;
          }
          long next = 0;
          while (next < count) {
            try (MessageBatch batch = storage().log().read(ORDERS, next, MANY)) {
              for (Message message : batch.messages()) {
                assertThat(message.queueOffset()).isEqualTo(next);
                assertThat(SampleMessages.textOf(message)).isEqualTo("m" + next);
                next++;
              }
              assertThat(batch.bounds().max()).isGreaterThanOrEqualTo(next);
            }
          }
        });
  }

  @Test
  void anUnknownQueueAnswersZero() {
    assertThat(storage().log().offsetAt(ORDERS, 0)).isZero();
    assertThat(storage().log().offsetAt(ORDERS, Long.MAX_VALUE)).isZero();
  }

  @Test
  void equalTimesGiveTheFirstOfThem() {
    long start = time().nowMs();
    for (int i = 0; i < 9; i++) {
      append(ORDERS, "m" + i);
      if (i % 3 == 2) {
        time().advanceMs(100);
      }
    }
    assertThat(offsetAt(0)).isZero();
    assertThat(offsetAt(start)).isZero();
    assertThat(offsetAt(start + 1)).isEqualTo(3);
    assertThat(offsetAt(start + 100)).isEqualTo(3);
    assertThat(offsetAt(start + 101)).isEqualTo(6);
    assertThat(offsetAt(start + 200)).isEqualTo(6);
    assertThat(offsetAt(start + 201)).isEqualTo(9);
    assertThat(offsetAt(Long.MAX_VALUE)).isEqualTo(9);
    assertThat(offsetAt(Long.MIN_VALUE)).isZero();
  }

  @Test
  void aReleasedMessageCountsAtItsRelease() {
    long start = time().nowMs();
    hold(id(1), ORDERS, "held early");
    time().advanceMs(1_000);
    append(ORDERS, "appended");
    time().advanceMs(1_000);
    apply(new Mutation.Release(id(1)));
    assertThat(offsetAt(start)).isZero();
    assertThat(offsetAt(start + 1_001)).isEqualTo(1);
    assertThat(offsetAt(start + 2_001)).isEqualTo(2);
  }

  @Test
  void trimmedMessagesDoNotCount() {
    long start = time().nowMs();
    for (int i = 0; i < 10; i++) {
      append(ORDERS, "m" + i);
      time().advanceMs(10);
    }
    apply(new Mutation.Trim(ORDERS, 5));
    assertThat(offsetAt(start)).isEqualTo(5);
    assertThat(offsetAt(start + 60)).isEqualTo(6);
    apply(new Mutation.Trim(ORDERS, 10));
    assertThat(offsetAt(start)).isEqualTo(10);
  }

  @Test
  void aLongQueueAnswersEveryTime() {
    Random random = new Random(42);
    List<Long> times = new ArrayList<>();
    long offset = 0;
    while (offset < 3_000) {
      int burst = 1 + random.nextInt(20);
      List<Mutation> batch = new ArrayList<>();
      for (int i = 0; i < burst; i++) {
        batch.add(appendOf(ORDERS, "m"));
        times.add(time().nowMs());
        offset++;
      }
      apply(batch.toArray(Mutation[]::new));
      append(PAYMENTS, "noise");
      time().advanceMs(random.nextInt(4));
    }
    for (long ms = times.getFirst() - 2; ms <= times.getLast() + 2; ms++) {
      long wanted = ms;
      long expected = times.stream().takeWhile(stored -> stored < wanted).count();
      assertThat(offsetAt(ms)).as("at %s", ms).isEqualTo(expected);
    }
  }

  /**
   * Appends in batches of four to reduce the number of commits, because the test's readers
   * busy-poll until all messages are written.
   */
  private void fillByFours(int count) {
    for (int first = 0; first < count; first += 4) {
      apply(
          IntStream.range(first, first + 4)
              .mapToObj(i -> SampleMessages.message(ORDERS, "m" + i))
              .map(message -> new Mutation.Append(ORDERS, message))
              .toArray(Mutation[]::new));
    }
  }

  private List<Long> offsets(long from, ReadLimits limits) {
    try (MessageBatch batch = storage().log().read(ORDERS, from, limits)) {
      return batch.messages().stream().map(Message::queueOffset).toList();
    }
  }

  private long offsetAt(long timeMs) {
    return storage().log().offsetAt(ORDERS, timeMs);
  }
}
