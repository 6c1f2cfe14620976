package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.escrowmq.streams.internal.LostFieldDetector;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Metadata, formats, and the joins of streams that have no match or no key. */
final class StreamOperatorsTest {
  private static final Format<String> TEXT = Format.text();
  private static final Format<StreamMessage<String>> MESSAGES = Format.message(TEXT);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final Topology topology = Topology.of("operators");

  /** A class with a field that JSON does not write. */
  public static final class Deposit {
    public String account = "";
    private long cents;
  }

  private static final Format<Deposit> WITHOUT_CENTS =
      Format.of(
          it -> TEXT.encode(it.account),
          bytes -> {
            Deposit read = new Deposit();
            read.account = TEXT.decode(bytes);
            return read;
          });

  record Balance(String account, long cents) {}

  private Keyed<String, String> keyed(String topic) {
    return topology.stream(topic, TEXT)
        .keyBy("by-" + topic, it -> it.startsWith("?") ? null : it.substring(0, 1), TEXT);
  }

  @Test
  void metadataIsReadKeptThroughKeyByAndSent() {
    Stream<StreamMessage<String>> messages = topology.stream("in", MESSAGES);
    messages.map(it -> it.withProperty("seen", "yes"), MESSAGES).to("copy");
    messages.keyBy("by-tag", StreamMessage::tag, TEXT).latest("latest").to("latest");
    TestStreams test = TestStreams.of(topology);
    StreamMessage<String> sent =
        StreamMessage.of("21.5")
            .withOrderingKey("k")
            .withTag("7/temp")
            .withKeys("a", "b")
            .withProperty("unit", "C");
    test.send("in", sent);
    assertThat(test.read("latest", MESSAGES)).containsExactly(sent.withOrderingKey("7/temp"));
    assertThat(test.read("copy", MESSAGES)).containsExactly(sent.withProperty("seen", "yes"));
    assertThat(test.read("copy", TEXT)).containsExactly("21.5");
  }

  @Test
  void theOrderingKeyOfAMessageTakesPrecedenceOverTheKeyOfItsEvent() {
    Table<String, StreamMessage<String>> latest =
        topology.stream("in", MESSAGES).keyBy("by-new", it -> "new", TEXT).latest("latest");
    latest.changes().to("kept");
    latest.changes((key, it) -> it.withOrderingKey(""), MESSAGES).to("cleared");
    TestStreams test = TestStreams.of(topology);
    test.send("in", "old", "value");
    assertThat(test.results("kept", TEXT)).extracting(it -> it.key()).containsExactly("old");
    assertThat(test.results("cleared", TEXT)).extracting(it -> it.key()).containsExactly("new");
  }

  @Test
  void aTombstoneIsAMessageWithoutAValue() {
    topology.stream("in", MESSAGES).to("out");
    TestStreams test = TestStreams.of(topology);
    test.delete("in", "gone");
    assertThat(test.read("out", MESSAGES))
        .containsExactly(StreamMessage.<String>of(null).withOrderingKey("gone"));
  }

  @Test
  void aTombstoneThatTheFormatRejectsIsNamedWithTheRemedy() {
    topology.stream("in", Format.json(Balance.class)).to("out");
    TestStreams test = TestStreams.of(topology, Instant.EPOCH, OnPoison.DEAD_LETTER);
    test.delete("in", "gone");
    test.sendBytes("in", 0, "broken", new byte[] {'{'});
    assertThat(test.deadLetters())
        .satisfiesExactly(
            cause -> assertThat(cause).contains("tombstone", "Format.message"),
            cause -> assertThat(cause).doesNotContain("tombstone"));
  }

  @Test
  void metadataThatABrokerWouldRefuseFailsOnlyItsEvent() {
    topology.stream("in", TEXT)
        .map(it -> StreamMessage.of(it).withProperty(it, "1").withOrderingKey(it), MESSAGES)
        .to("out");
    TestStreams test = TestStreams.of(topology, Instant.EPOCH, OnPoison.DEAD_LETTER);
    List.of("DELAY", "a\u0002b", "a\nb", "fine").forEach(it -> test.send("in", it));
    assertThat(test.deadLetters()).hasSize(3).first().asString().contains("reserved by servers");
    assertThat(test.read("out", TEXT)).containsExactly("fine");
  }

  @Test
  void anEventPassesThroughItsFormatAlsoOnOneInstance() {
    Function<String, Deposit> parse =
        text -> {
          Deposit deposit = new Deposit();
          deposit.account = text;
          deposit.cents = 7;
          return deposit;
        };
    Table<String, Long> sums =
        topology.stream("in", TEXT)
            .map(parse, WITHOUT_CENTS)
            .keyBy("by-account", it -> it.account, TEXT)
            .sum("sums", it -> it.cents);
    TestStreams test = TestStreams.of(topology);
    test.send("in", "ann");
    assertThat(test.get(sums, "ann")).contains(0L);
    Deposit copy = new Deposit();
    assertThat(LostFieldDetector.lostField(parse.apply(""), copy)).contains("cents");
    assertThat(LostFieldDetector.lostField(copy, copy)).isEmpty();
  }

  @Test
  void aMissingPrimitiveIsExplainedInTermsOfTheApplication() {
    assertThatThrownBy(() -> Format.json(Balance.class).decode(TEXT.encode("{\"account\":\"a\"}")))
        .hasMessageContaining("[cents] are required")
        .hasMessageContaining("not as a primitive")
        .hasMessageNotContaining("FAIL_ON");
  }

  @Test
  void aListIsAJsonArray() {
    Format<List<Balance>> format = Format.jsonList(Balance.class);
    List<Balance> list = List.of(new Balance("a", 1));
    assertThat(TEXT.decode(format.encode(list))).isEqualTo("[{\"account\":\"a\",\"cents\":1}]");
    assertThat(format.decode(format.encode(list))).isEqualTo(list);
    assertThat(format)
        .isEqualTo(Format.jsonList(Balance.class))
        .isNotEqualTo(Format.json(Balance.class));
  }

  @Test
  void wordCountCountsTheEmptyWord() {
    List<String> seen = new ArrayList<>();
    Table<String, Long> counts =
        topology.stream("in", TEXT)
            .flatMap(it -> List.of(it.split("\\W+", -1)), TEXT)
            .peek(seen::add)
            .keyBy("by-word", it -> it, TEXT)
            .count("counts");
    counts.to("out");
    TestStreams test = TestStreams.of(topology);
    test.send("in", "\"Hi\"");
    assertThat(test.scan(counts, 10)).containsExactly(entry("", 2L), entry("Hi", 1L));
    assertThat(seen).containsExactly("", "Hi", "");
  }

  @Test
  void anOuterJoinEmitsTheUnmatchedEventsOfBothSides() {
    keyed("orders")
        .outerJoin(
            "matches", keyed("payments"), JoinWindow.after(MINUTE), (o, p) -> o + "+" + p, TEXT)
        .to("out");
    TestStreams test = TestStreams.of(topology);
    test.send("payments", "b-early");
    test.advance(Duration.ofSeconds(1));
    List.of("a", "b").forEach(it -> test.send("orders", it));
    test.advance(MINUTE);
    test.send("payments", "a-paid");
    test.crash();
    test.advance(Duration.ofHours(1));
    assertThat(test.read("out", TEXT))
        .containsExactlyInAnyOrder("a+a-paid", "b+null", "null+b-early");
  }

  @Test
  void aNullKeyMatchesNothingInAJoin() {
    Keyed<String, String> orders = keyed("orders");
    Table<String, String> names = topology.table("names", TEXT, TEXT);
    orders.leftJoin(names, (order, name) -> order + name, TEXT).to("named");
    orders.join(names, String::concat, TEXT).to("named");
    orders.leftJoin(keyed("payments"), MINUTE, (order, paid) -> order + paid, TEXT).to("paid");
    TestStreams test = TestStreams.of(topology);
    test.send("payments", "?p");
    test.send("orders", "?o");
    test.advance(Duration.ofHours(1));
    assertThat(test.results("named", TEXT))
        .extracting(it -> it.key() + it.value().orElseThrow())
        .containsExactly("?onull");
    assertThat(test.read("paid", TEXT)).containsExactly("?onull");
  }
}
