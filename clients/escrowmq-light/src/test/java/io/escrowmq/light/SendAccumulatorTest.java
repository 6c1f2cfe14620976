package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.internal.QueuedSend;
import io.escrowmq.light.internal.SendAccumulator;
import io.escrowmq.light.internal.SendGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests when a group of messages becomes ready to send, and that no sequence of outcomes reorders
 * the messages of an ordering key.
 */
final class SendAccumulatorTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private final long seed = Long.getLong("escrowmq.seed", 55);
  private final ManualClock clock = new ManualClock();
  private final SendAccumulator<Numbered> accumulator =
      new SendAccumulator<>(clock, TIMEOUT.toNanos());

  /** The numbers of the sends that are neither stored nor failed, by ordering key. */
  private final Map<String, TreeSet<Integer>> unfinished = new HashMap<>();

  private static class Numbered extends QueuedSend {
    private final String key;
    private final int number;

    Numbered(String key, int number, int bodyBytes) {
      super(new byte[bodyBytes], "", key, 0);
      this.key = key;
      this.number = number;
    }
  }

  private void add(int count) {
    for (int i = 0; i < count; i++) {
      accumulator.add(new Numbered(null, i, 10), null);
    }
  }

  private List<Integer> readySizes() {
    return accumulator.takeReady().stream().map(group -> group.sends().size()).toList();
  }

  @Test
  void groupsGrowWithTheNumberOfUnansweredGroups() {
    add(300);

    assertThat(readySizes()).containsExactly(1, 1, 32, 64, 128);
  }

  @Test
  void aGroupWithKeysFillsSeveralRequests() {
    for (int i = 0; i < 40_000; i++) {
      accumulator.add(new Numbered("k" + i, i, 10), null);
    }
    List<SendGroup<Numbered>> groups = accumulator.takeReady();

    assertThat(groups).map(group -> group.sends().size()).containsExactly(1, 1, 8 * 4_096);
    SendGroup<Numbered> full = groups.get(2);
    assertThat(full.requestsOf(full.sends())).hasSize(8).allMatch(it -> it.size() == 4_096);
    assertThat(full.requestsOf(full.sends().subList(0, 100))).hasSize(1);
  }

  @Test
  void theMessagesOfAKeyAreNeverInTwoRequests() {
    for (String key : List.of("other", "another", "a", "b", "c")) {
      accumulator.add(new Numbered(key, 0, 10), null);
    }
    Map.of("a", 3_000, "b", 3_000, "c", 5_000)
        .forEach((key, count) -> {
          for (int i = 1; i <= count; i++) {
            accumulator.add(new Numbered(key, i, 10), null);
          }
        });
    SendGroup<Numbered> other = accumulator.takeReady().get(0);
    accumulator.onStored(other, other.sends());
    SendGroup<Numbered> firsts = accumulator.takeReady().get(0);
    accumulator.onStored(firsts, firsts.sends());
    SendGroup<Numbered> released = accumulator.takeReady().get(0);

    assertThat(released.requestsOf(released.sends()))
        .allMatch(request -> request.stream().map(send -> send.key).distinct().count() == 1)
        .map(List::size)
        .containsExactly(3_000, 3_000, 4_096);
  }

  @Test
  void overdueGroupsStopHoldingBackTheOpenGroup() {
    add(5);
    accumulator.sweep(clock.nanos());
    assertThat(readySizes()).containsExactly(1, 1);

    clock.advance(Duration.ofMillis(100));
    accumulator.sweep(clock.nanos());
    assertThat(readySizes()).containsExactly(3);
  }

  @Test
  void aSendWithLittleTimeLeftDoesNotShortenTheTimeoutOfOthers() {
    add(3);
    accumulator.takeReady();
    Numbered late = new Numbered(null, 0, 10);
    late.setDeadline(5);
    accumulator.add(late, null);
    accumulator.setBatching(false);

    assertThat(accumulator.takeReady())
        .map(SendGroup::deadlineNanos)
        .containsExactly(5L, TIMEOUT.toNanos());
  }

  @Test
  void anIdleAccumulatorRetires() {
    add(1);
    SendGroup<Numbered> group = accumulator.takeReady().get(0);
    accumulator.sweep(0);
    assertThat(accumulator.sweep(0)).isFalse();
    accumulator.onStored(group, group.sends());

    assertThat(accumulator.sweep(0)).isTrue();
    assertThat(accumulator.add(new Numbered(null, 0, 1), null))
        .isEqualTo(SendAccumulator.Admission.RETIRED);
  }

  @Test
  void pausedKeysOutlastIdleTimeAndAreBounded() {
    for (int key = 0; key <= 100_000; key++) {
      accumulator.onRejected(new AsyncSend("k" + key));
      assertThat(accumulator.add(new Numbered("k0", 0, 1), null))
          .isEqualTo(SendAccumulator.Admission.PAUSED);
    }
    accumulator.sweep(0);

    assertThat(accumulator.sweep(0)).isFalse();
    assertThat(accumulator.add(new Numbered("k1", 0, 1), null))
        .isEqualTo(SendAccumulator.Admission.READY);
  }

  private static final class AsyncSend extends Numbered {
    AsyncSend(String key) {
      super(key, 0, 0);
    }

    @Override
    public boolean isAsync() {
      return true;
    }
  }

  @Test
  void noOutcomeReordersAKeyOrLosesASend() {
    Random random = new Random(seed);
    List<SendGroup<Numbered>> inFlight = new ArrayList<>();
    for (int step = 0; step < 20_000 || !inFlight.isEmpty(); step++) {
      if (step < 20_000 && random.nextInt(5) > 0) {
        int bodyBytes = random.nextInt(50) == 0 ? random.nextInt(90_000) : 10;
        Numbered send = new Numbered("k" + random.nextInt(6), step, bodyBytes);
        unfinished.computeIfAbsent(send.key, key -> new TreeSet<>()).add(step);
        accumulator.add(send, null);
      } else if (!inFlight.isEmpty()) {
        answer(inFlight.remove(random.nextInt(inFlight.size())), random.nextInt(10));
      }
      if (step % 500 == 0) {
        accumulator.setBatching(random.nextInt(4) > 0);
      }
      inFlight.addAll(accumulator.takeReady());
    }

    assertThat(unfinished.values()).as("seed %d", seed).allMatch(TreeSet::isEmpty);
    accumulator.sweep(0);
    assertThat(accumulator.sweep(0)).as("seed %d", seed).isTrue();
  }

  private void answer(SendGroup<Numbered> group, int outcome) {
    List<Numbered> sends = group.sends();
    if (outcome == 0 && sends.size() > 1) {
      accumulator.onRefusedAsBatch(group, sends);
    } else if (outcome == 1) {
      sends.forEach(this::finishInOrder);
      accumulator.onFailed(group, sends).forEach(this::finishInOrder);
      sends.forEach(send -> assertThat(unfinished.get(send.key)).as("seed %d", seed).isEmpty());
    } else {
      sends.forEach(this::finishInOrder);
      accumulator.onStored(group, sends);
    }
  }

  private void finishInOrder(Numbered send) {
    assertThat(unfinished.get(send.key).pollFirst()).as("seed %d", seed).isEqualTo(send.number);
  }
}
