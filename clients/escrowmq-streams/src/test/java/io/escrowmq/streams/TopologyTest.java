package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.streams.internal.MissingTopicDetector;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The validation and the description of topologies, and the standard formats. */
final class TopologyTest {
  private static final Format<String> TEXT = Format.text();
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final Topology topology = Topology.of("shop");
  private final Stream<String> orders = topology.stream("orders", TEXT);

  record Order(String shop, long cents, Instant at) {}

  private static void refused(String why, Runnable step) {
    assertThatThrownBy(step::run)
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(why);
  }

  @Test
  void whatCannotWorkIsRefusedWithTheReason() {
    Keyed<String, String> keyed = orders.keyBy("by-shop", it -> it, TEXT);
    Table<Long, String> names = topology.table("names", Format.longs(), TEXT);
    refused("1 to 48 letters", () -> Topology.of("my shop"));
    refused("the name of a topic", () -> orders.to("a.b"));
    refused("is already read", () -> topology.stream("orders", TEXT));
    refused("two steps or stores with the name by-shop", () -> keyed.count("by-shop"));
    refused("before keyBy", () -> keyed.count("counts").changes().timestamps(it -> Instant.EPOCH));
    refused(
        "different times",
        () -> orders.timestamps(it -> Instant.EPOCH).keyBy("other", it -> it, TEXT));
    refused("joined with itself", () -> keyed.join(keyed, SECOND, (one, other) -> one, TEXT));
    refused(
        "different formats",
        () ->
            orders
                .keyBy("by-json", it -> 1L, Format.json(Long.class))
                .join(names, (one, other) -> one, TEXT));
    refused(
        "use Windows.grace() and Windowed.late()",
        () -> keyed.grace(SECOND).window(Windows.tumbling(SECOND)));
    refused(
        "belongs to topology other",
        () -> orders.merge(Topology.of("other").stream("orders", TEXT)));
    refused(
        "another Topology object with the name shop",
        () -> orders.merge(Topology.of("shop").stream("orders", TEXT)));
    refused("1 to 500 of them", () -> Windows.hopping(Duration.ofHours(1), SECOND));
    refused("a whole number of milliseconds", () -> Windows.session(Duration.ZERO));
    refused("reads no topic", () -> TestStreams.of(Topology.of("empty")));
  }

  @Test
  void itCannotBeChangedOnceItRuns() {
    TestStreams.of(topology);
    assertThatThrownBy(() -> orders.to("copy")).hasMessageContaining("has been started");
  }

  @Test
  void itDescribesItselfAsTextAndAsADrawing() {
    Table<String, String> names = topology.table("names", TEXT, TEXT);
    orders.keyBy("by-shop", it -> it, TEXT).join(names, (order, name) -> name, TEXT).to("named");
    assertThat(topology.describe())
        .isEqualTo(
            """
            shop
              1. from orders
              2. table names
              3. key by by-shop (of 1)
              4. join (of 3 and 2)
              5. to named

            flowchart TD
              n1["from orders"]
              n2["table names"]
              n3["key by by-shop"]
              n1 --> n3
              n4["join"]
              n3 --> n4
              n2 --> n4
              n5["to named"]
              n4 --> n5
            """);
  }

  record Nothing() {}

  static final class WithoutGetters {
    private final long cents = 7;

    long cents() {
      return cents;
    }
  }

  @Test
  void jsonRefusesToStoreNothingOfAValueThatHasSomething() {
    WithoutGetters value = new WithoutGetters();
    assertThat(value.cents()).isPositive();
    assertThatThrownBy(() -> Format.json(WithoutGetters.class).encode(value))
        .hasMessageContaining("no getters");
    assertThat(Format.json(Nothing.class).encode(new Nothing())).asString(UTF_8).isEqualTo("{}");
  }

  @Test
  void jsonReadsWhatPeopleSaveAndGuessesNoAmount() {
    Format<Order> json = Format.json(Order.class);
    Order order = new Order("Köln", 5, Instant.parse("2026-01-01T10:00:00Z"));
    String text =
        "{\"shop\":\"Köln\",\r\n\"cents\":5,\"new\":true,\"at\":\"2026-01-01T11:00:00+01:00\"}\r\n";
    assertThat(
            List.of(
                json.encode(order),
                text.getBytes(UTF_8),
                ("\uFEFF" + text).getBytes(UTF_8),
                text.getBytes(StandardCharsets.UTF_16)))
        .allSatisfy(bytes -> assertThat(json.decode(bytes)).isEqualTo(order));
    for (String unclear :
        List.of(
            "{\"cents\":1.5}",
            "{\"cents\":null}",
            "{\"shop\":\"x\"}",
            "{\"cents\":1} {\"cents\":2}")) {
      assertThatThrownBy(() -> json.decode(unclear.getBytes(UTF_8)), unclear)
          .isInstanceOf(RuntimeException.class);
    }
  }

  @Test
  void textIsUtf8OrRefused() {
    assertThat(TEXT.decode("\uFEFFKöln \uFFFD".getBytes(UTF_8))).isEqualTo("Köln \uFFFD");
    assertThat(Format.longs().decode("\uFEFF-12\r\n".getBytes(UTF_8))).isEqualTo(-12);
    refused("not UTF-8", () -> TEXT.decode("Köln".getBytes(StandardCharsets.ISO_8859_1)));
    refused("may be UTF-16", () -> TEXT.decode("Bonn".getBytes(StandardCharsets.UTF_16)));
  }

  @Test
  void aMissingInputIsToldOnceAndLookedForUntilItIsThere() {
    List<String> existing = new ArrayList<>(List.of("orders"));
    List<String> asked = new ArrayList<>();
    MissingTopicDetector inputs =
        new MissingTopicDetector(
            List.of("orders", "custmers"), it -> asked.add(it) && existing.contains(it));

    assertThat(inputs.findNewlyMissing()).containsExactly("custmers");
    existing.add("custmers");
    assertThat(inputs.findNewlyMissing()).isEmpty();
    assertThat(inputs.findNewlyMissing()).isEmpty();
    assertThat(asked).containsExactly("orders", "custmers", "custmers");
  }
}
