package io.escrowmq.spi.protocol.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TraceContextTest {

  private static final String IDS = "-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-";
  private static final String PARENT = "00" + IDS + "01";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "00" + IDS + "1",
        "00" + IDS + "0g",
        "00" + IDS + "01-",
        "00" + IDS + "01-only-later-versions-append",
        "01" + IDS + "01.no-dash",
        "ff" + IDS + "01",
        "01" + IDS + "01-a," + PARENT,
        PARENT + "," + PARENT,
        "00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01",
        "00-00000000000000000000000000000000-b7ad6b7169203331-01",
        "00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01"
      })
  void anInvalidParentDiscardsTheWholeContext(String parent) {
    assertThat(TraceContext.of(parent, "a=1")).isEmpty();
  }

  @Test
  void aLaterVersionAndUnknownFlagsAreAccepted() {
    assertThat(context("cc" + IDS + "09-what-the-future-holds", "").isSampled()).isTrue();
    assertThat(context(" 00" + IDS + "03\t", "").isSampled()).isTrue();
    assertThat(context("00" + IDS + "02", "").isSampled()).isFalse();
  }

  @Test
  void anUnusableStateDiscardsOnlyTheState() {
    assertThat(context(PARENT, "a=1\r\nHost: x").properties())
        .isEqualTo(Map.of("traceparent", PARENT));
    assertThat(context(PARENT, "a=1,\tb=2").state()).isEqualTo("a=1, b=2");
  }

  @Test
  void aLongStateLosesItsLargeEntriesFirstAndThenItsLastOnes() {
    List<String> entries =
        IntStream.range(10, 40).mapToObj(i -> "k" + i + "=" + "v".repeat(95)).toList();

    String state = "large=" + "x".repeat(200) + "," + String.join(",", entries);

    assertThat(context(PARENT, state).state()).isEqualTo(String.join(",", entries.subList(0, 20)));
  }

  @Test
  void theExtensionOfCloudEventsCountsOnlyWithoutAnotherContext() {
    String other = "00" + IDS + "00";

    assertThat(TraceContext.of(Map.of("ce-traceparent", other, "ce-tracestate", "e=1")::get))
        .contains(new TraceContext(other, "e=1"));
    assertThat(
            TraceContext.of(
                Map.of("traceparent", PARENT, "ce-traceparent", other, "ce-tracestate", "e=1")
                    ::get))
        .contains(new TraceContext(PARENT, ""));
  }

  @Test
  void anAcceptedContextIsFitForAHeaderAndIsAcceptedUnchanged() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    int accepted = 0;
    for (int round = 0; round < 2_000; round++) {
      String state = "a=1,".repeat(random.nextInt(600)) + "b=2";
      Optional<TraceContext> parsed =
          TraceContext.of(mutated(PARENT, random), mutated(state, random));
      if (parsed.isPresent()) {
        accepted++;
        TraceContext context = parsed.get();
        assertThat(context.parent() + context.state())
            .as("seed %s", seed)
            .matches("[ -~]{55,2103}");
        assertThat(context(context.parent(), context.state()))
            .as("seed %s", seed)
            .isEqualTo(context);
      }
    }
    assertThat(accepted).as("seed %s", seed).isBetween(1, 1_999);
  }

  private static String mutated(String text, Random random) {
    String characters = "0af-, \t\n\u0001Gé";
    int at = random.nextInt(text.length());
    return text.substring(0, at)
        + characters.charAt(random.nextInt(characters.length()))
        + text.substring(at + random.nextInt(2));
  }

  private static TraceContext context(String parent, String state) {
    return TraceContext.of(parent, state).orElseThrow();
  }
}
