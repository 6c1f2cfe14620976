package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A processor after {@code inOrder}. An event is a name and its time in seconds, such as {@code
 * a3}.
 */
final class EventTimeOrderTest {
  private static final Format<String> TEXT = Format.text();
  private static final Duration GRACE = Duration.ofSeconds(5);

  private final Topology topology = Topology.of("ordered");
  private final Keyed<String, String> keyed =
      topology.stream("in", TEXT)
          .timestamps(it -> Instant.ofEpochSecond(Long.parseLong(it.substring(1))))
          .keyBy("all", it -> "key", TEXT);

  private TestStreams run(OnPoison poison, String... events) {
    TestStreams streams =
        TestStreams.of(
            topology,
            Instant.ofEpochSecond(20),
            settings -> settings.onPoison(poison).watermarkPerTopic(true));
    for (String event : events) {
      streams.send("in", event);
      streams.crash();
      streams.advance(Duration.ofMillis(1));
    }
    streams.advance(Duration.ofHours(1));
    return streams;
  }

  private static void echo(Keyed<String, String> events) {
    events
        .process("echo", TEXT, (key, value, context) -> context.emit(value), TEXT)
        .peek(it -> assertThat(it).doesNotStartWith("!"))
        .to("out");
  }

  @Test
  void eventsAreSortedWithinTheGracePeriodAndLateBeyondIt() {
    echo(
        keyed
            .inOrder(GRACE)
            .late("late", Format.of(it -> TEXT.encode("late " + it), TEXT::decode)));
    TestStreams streams = run(OnPoison.STOP, "b10", "a7", "a10", "a5", "a4");
    assertThat(streams.read("out", TEXT)).containsExactly("a5", "a7", "b10", "a10");
    assertThat(streams.results("out", TEXT).get(0).time()).isEqualTo(Instant.ofEpochSecond(5));
    assertThat(streams.read("late", TEXT)).containsExactly("late a4");
  }

  @Test
  void theComparatorOrdersOnlyEventsOfTheSameTime() {
    echo(keyed.inOrder(GRACE, Comparator.naturalOrder()));
    assertThat(run(OnPoison.STOP, "c2", "a2", "z1", "b2").read("out", TEXT))
        .containsExactly("z1", "a2", "b2", "c2");
  }

  @Test
  void aBufferedEventThatFailsBecomesADeadLetter() {
    echo(keyed.inOrder(GRACE));
    TestStreams streams = run(OnPoison.DEAD_LETTER, "a3", "!2", "a1");
    assertThat(streams.read("out", TEXT)).containsExactly("a1", "a3");
    assertThat(streams.deadLetters()).singleElement().asString().contains("!2");
  }

  @Test
  void aTimerFiresAfterTheEventsOfItsTimeUnlessItIsCancelled() {
    Processor<String, String, String, String> processor =
        new Processor<>() {
          @Override
          public void event(String key, String value, Context<String, String> context) {
            context.emit(value);
            if (value.startsWith("s")) {
              context.scheduleTimer(context.time().plusSeconds(2));
            } else if (value.startsWith("c")) {
              context.cancelTimer(context.time());
            }
          }

          @Override
          public void timer(String key, Instant due, Context<String, String> context) {
            context.emit("timer" + due.getEpochSecond());
          }
        };
    keyed.inOrder(GRACE).process("timers", TEXT, processor, TEXT).to("out");
    assertThat(run(OnPoison.STOP, "s4", "a3", "s1", "c6").read("out", TEXT))
        .containsExactly("s1", "a3", "timer3", "s4", "c6");
  }

  @Test
  void otherStepsRejectTheOrder() {
    assertThatThrownBy(() -> keyed.inOrder(GRACE).count("count"))
        .hasMessageContaining("directly before process()");
    assertThatThrownBy(() -> keyed.inOrder(GRACE).join(keyed, GRACE, String::concat, TEXT))
        .hasMessageContaining("directly before process()");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void batchingWithinOneMillisecondDoesNotChangeWhichEventsAreLate(boolean together) {
    echo(keyed.inOrder(GRACE).late("late"));
    TestStreams streams =
        TestStreams.of(topology, Instant.ofEpochSecond(20), it -> it.watermarkPerTopic(true));
    Runnable sends =
        () -> {
          streams.send("in", "a1");
          streams.send("in", "a19");
          streams.send("in", "a4");
        };
    if (together) {
      streams.together(sends);
    } else {
      sends.run();
    }
    streams.advance(Duration.ofHours(1));
    assertThat(streams.read("late", TEXT)).containsExactly("a4");
  }
}
