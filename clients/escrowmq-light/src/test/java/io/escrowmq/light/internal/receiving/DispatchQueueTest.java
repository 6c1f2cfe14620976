package io.escrowmq.light.internal.receiving;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.internal.StoredMessage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SequencedCollection;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Random fetches, calls, failures and splits, against the order that each key must keep. */
final class DispatchQueueTest {

  private static final FetchedBatch BATCH = new FetchedBatch(1, 1, 0);

  private final long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());

  @Test
  void everyMessageSucceedsOnceAndInTheOrderOfItsKey() {
    for (int run = 0; run < 300; run++) {
      try {
        new Scenario(new Random(seed + run)).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + (seed + run), e);
      }
    }
  }

  @Test
  void aBatchHasSeveralMessagesOfAKeyButNoneWhosePredecessorRunsElsewhere() {
    DispatchQueue<Message> queue = new DispatchQueue<>(2, _ -> {});
    List<String> keys = List.of("a", "b", "a", "b", "c");
    IntStream.range(0, 5).forEach(it -> queue.add(new Message(it, scope(keys.get(it)))));

    Message first = queue.take(SequencedCollection::getFirst, 1, (_, _) -> true).getFirst();

    assertThat(queue.take(SequencedCollection::getFirst, 10, (_, _) -> true))
        .extracting(it -> it.id)
        .containsExactly(1, 3, 4);
    assertThat(queue.hasReady()).isFalse();
    queue.release(first);
    assertThat(queue.take(SequencedCollection::getFirst, 10, (_, _) -> true))
        .extracting(it -> it.id)
        .containsExactly(2);
  }

  private static OrderScope scope(String key) {
    return new OrderScope("topic", key);
  }

  private static final class Message extends Delivery {
    final int id;

    Message(int id, OrderScope scope) {
      super(StoredMessage.unstored("topic", ByteBuffer.allocate(0), "", 0, 0), scope, BATCH, null);
      this.id = id;
    }

    @Override
    public Object source() {
      return BATCH;
    }

    @Override
    public boolean isValid(long nowNanos) {
      return true;
    }

    @Override
    protected void acknowledge(boolean awaited) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected void giveBack() {
      throw new UnsupportedOperationException();
    }
  }

  /** Other threads act inside the calls of a range, so one thread plays all interleavings. */
  private static final class Scenario {
    private final Random random;
    private final int threads;
    private final int keys;
    private final int batchSize;
    private final DispatchQueue<Message> queue;

    /** The scope of each message by id, or null. */
    private final List<OrderScope> scopes = new ArrayList<>();

    private final Map<OrderScope, Deque<Integer>> unfinished = new HashMap<>();
    private final Set<Integer> running = new HashSet<>();
    private final Set<Integer> succeeded = new HashSet<>();
    private final List<List<Message>> calls = new ArrayList<>();
    private final List<MessageRange<Message>> runningRanges = new ArrayList<>();

    Scenario(Random random) {
      this.random = random;
      this.threads = random.nextInt(1, 5);
      this.keys = random.nextInt(1, 30);
      this.batchSize = random.nextInt(1, 5);
      this.queue = new DispatchQueue<>(threads, _ -> {});
    }

    void run() {
      while (scopes.size() < 200 || queue.hasReady() || !calls.isEmpty()) {
        step();
      }
      assertThat(succeeded).hasSameSizeAs(scopes);
    }

    private void step() {
      int choice = random.nextInt(20);
      if (choice == 0 && scopes.size() < 200) {
        fetch();
      } else if (choice == 1 && !runningRanges.isEmpty() && random.nextBoolean()) {
        queue.split(runningRanges.get(random.nextInt(runningRanges.size())));
      } else if (choice < 10 && !calls.isEmpty()) {
        List<Message> call = calls.remove(random.nextInt(calls.size()));
        settle(call, end(call.stream().map(it -> it.id).toList()));
      } else if (calls.size() + runningRanges.size() < threads) {
        start();
      }
    }

    private void fetch() {
      Fetch fetch = new Fetch(scopes.size(), random.nextInt(1, 30));
      int kind = random.nextInt(6);
      for (int index = 0; index < fetch.count(); index++) {
        OrderScope scope =
            kind == 0 || random.nextInt(5) == 0 ? null : scope("k" + random.nextInt(keys));
        if (scope != null) {
          unfinished.computeIfAbsent(scope, _ -> new ArrayDeque<>()).add(scopes.size());
        }
        scopes.add(scope);
      }
      switch (kind) {
        case 0 -> queue.addUnordered(fetch, 3 * batchSize, batchSize);
        case 1 ->
            IntStream.range(0, fetch.count())
                .forEach(it -> queue.add(fetch.delivery(it, fetch.scope(it))));
        default -> queue.addOrdered(fetch, batchSize);
      }
    }

    private void start() {
      MessageRange<Message> range = queue.takeRange();
      if (range != null) {
        run(range);
        return;
      }
      List<Message> call =
          queue.take(SequencedCollection::getFirst, batchSize, (_, _) -> random.nextInt(8) > 0);
      if (!call.isEmpty()) {
        begin(call.stream().map(it -> it.id).toList());
        calls.add(call);
      }
    }

    private void run(MessageRange<Message> range) {
      runningRanges.add(range);
      boolean success = true;
      try {
        range.run();
      } catch (Exception e) {
        assertThat(e).isInstanceOf(IOException.class);
        success = false;
      }
      runningRanges.remove(range);
      queue.split(range);
      settle(range.running(), success);
    }

    /** A call must have the oldest unfinished messages of each of its keys, in their order. */
    private void begin(List<Integer> ids) {
      Map<OrderScope, Iterator<Integer>> expected = new HashMap<>();
      for (int id : ids) {
        assertThat(running.add(id) && !succeeded.contains(id)).as("%d may run", id).isTrue();
        if (scopes.get(id) != null) {
          assertThat(id)
              .isEqualTo(
                  expected
                      .computeIfAbsent(scopes.get(id), it -> unfinished.get(it).iterator())
                      .next());
        }
      }
    }

    private boolean end(List<Integer> ids) {
      ids.forEach(running::remove);
      boolean success = random.nextInt(12) > 0;
      if (success) {
        succeeded.addAll(ids);
        ids.stream()
            .map(scopes::get)
            .filter(Objects::nonNull)
            .forEach(it -> unfinished.get(it).removeFirst());
      }
      return success;
    }

    private void settle(List<Message> call, boolean success) {
      call.forEach(success ? queue::release : queue::putBack);
    }

    private final class Fetch implements MessageRange.Pull<Message> {
      private final int first;
      private final int count;

      Fetch(int first, int count) {
        this.first = first;
        this.count = count;
      }

      @Override
      public int count() {
        return count;
      }

      @Override
      public FetchedBatch batch() {
        return BATCH;
      }

      @Override
      public Object source() {
        return BATCH;
      }

      @Override
      public OrderScope scope(int index) {
        return scopes.get(first + index);
      }

      @Override
      public Message delivery(int index, OrderScope scope) {
        return new Message(first + index, scope);
      }

      @Override
      public boolean isOpen() {
        return true;
      }

      @Override
      public void call(int[] indexes, int from, int to) throws IOException {
        List<Integer> ids = Arrays.stream(indexes, from, to).mapToObj(it -> first + it).toList();
        begin(ids);
        while (random.nextInt(3) > 0) {
          step();
        }
        if (!end(ids)) {
          throw new IOException("the listener fails");
        }
      }

      @Override
      public void finish(int index) {
        assertThat(succeeded.contains(first + index)).as("finished only after success").isTrue();
      }

      @Override
      public void onRangeEnded() {}
    }
  }
}
