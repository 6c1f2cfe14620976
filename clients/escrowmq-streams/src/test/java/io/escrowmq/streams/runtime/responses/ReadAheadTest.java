package io.escrowmq.streams.runtime.responses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReadAheadTest {

  private static final int EVENTS = 30_000;
  private static final int COMPRESSED = 1;

  private final FetchBuffer buffer = new FetchBuffer(0);
  private final Deque<Runnable> offered = new ArrayDeque<>();

  /** An event's body is its offset. Some bodies are unreadable, and some count as compressed. */
  private void fetch(int count) {
    List<ReadEvents.Event> events =
        LongStream.range(buffer.end(), buffer.end() + count)
            .mapToObj(it ->
                new ReadEvents.Event(
                    0,
                    0,
                    it % 100 == 0 ? COMPRESSED : 0,
                    "",
                    "",
                    (it % 5_000 == 1 ? "broken" : Long.toString(it)).getBytes(UTF_8)))
            .toList();
    buffer.add(new ReadEvents.Page(0, EVENTS, PackedEvents.of(events)));
  }

  private Optional<Object> decodedAhead(int index) {
    return Optional.ofNullable(
        buffer.decodedAhead(index, body -> Long.valueOf(new String(body, UTF_8)), offered::add));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void eachEventGetsItsOwnValueOrNoneAlsoWhenBatchesAreRunAgain(int seed) {
    Random random = new Random(seed);
    while (buffer.end() < EVENTS) {
      fetch(1 + random.nextInt(3_000));
    }
    Set<Long> hits = new HashSet<>();
    while (buffer.count() > 0) {
      int batch = Math.min(buffer.count(), 1 + random.nextInt(2_000));
      for (int index = 0; index < batch; index++) {
        long offset = buffer.offsetOf(index);
        decodedAhead(index)
            .ifPresent(value -> {
              assertThat(value).isEqualTo(offset);
              hits.add(offset);
            });
        if (!offered.isEmpty() && random.nextInt(300) == 0) {
          offered.remove().run();
        }
      }
      buffer.dropFirst(random.nextInt(4) == 0 ? 0 : batch);
    }
    assertThat(hits).hasSizeGreaterThan(EVENTS / 3).noneMatch(it -> it % 100 == 0);
  }

  @Test
  void eventsWithoutABacklogNeedNoOtherThread() {
    fetch(1_000);
    assertThat(decodedAhead(0)).isEmpty();
    assertThat(offered).isEmpty();
  }
}
