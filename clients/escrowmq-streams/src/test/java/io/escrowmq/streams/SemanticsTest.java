package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The behavior that {@code docs/guide/streams.md} describes. Event times are seconds from 1970. */
final class SemanticsTest {
  private static final Format<String> TEXT = Format.text();
  private static final Duration MINUTE = Duration.ofSeconds(60);

  private final Topology topology = Topology.of("semantics");
  private TestStreams test;

  /** Events are written as key@second. */
  private Keyed<String, String> keyed(String topic) {
    return topology.stream(topic, TEXT)
        .timestamps(
            event -> Instant.ofEpochSecond(Long.parseLong(event.substring(event.indexOf('@') + 1))))
        .keyBy("by-" + topic, event -> event.substring(0, event.indexOf('@')), TEXT);
  }

  private void count(Windowed<String, String> windowed) {
    windowed.count("counts").changes(SemanticsTest::shown, TEXT).to("out");
    start();
  }

  private static String shown(Window<String> window, Object result) {
    return "%s %s..%s: %s"
        .formatted(
            window.key(), window.start().getEpochSecond(), window.end().getEpochSecond(), result);
  }

  /** The clock is far ahead of the events, and no queue is idle yet. */
  private void start() {
    test = TestStreams.of(topology, Instant.ofEpochSecond(1_000));
  }

  private void send(String topic, int queue, String... events) {
    for (String event : events) {
      test.sendBytes(topic, queue, "", TEXT.encode(event));
    }
  }

  private void send(String... events) {
    send("in", 0, events);
  }

  /**
   * Advances the watermark of every queue of a topic to the given second, by sending events with an
   * unrelated key.
   */
  private void watermark(String topic, long second) {
    IntStream.range(0, 4).forEach(queue -> send(topic, queue, "other@" + second));
  }

  private List<String> out() {
    return test.read("out", TEXT).stream().filter(it -> !it.startsWith("other")).toList();
  }

  private long late() {
    return test.tasks().stream().mapToLong(Task::late).sum();
  }

  @Test
  void aTumblingWindowHasItsStartAndNotItsEnd() {
    count(keyed("in").window(Windows.tumbling(MINUTE)));
    send("a@-1", "a@59", "a@60");
    assertThat(out()).containsExactly("a -60..0: 1", "a 0..60: 1", "a 60..120: 1");
  }

  @Test
  void anEventIsInEachHoppingWindowAroundIt() {
    count(keyed("in").window(Windows.hopping(MINUTE, Duration.ofSeconds(10))));
    send("a@65");
    assertThat(out())
        .containsExactly(
            "a 10..70: 1",
            "a 20..80: 1",
            "a 30..90: 1",
            "a 40..100: 1",
            "a 50..110: 1",
            "a 60..120: 1");
  }

  @Test
  void aTrailingWindowIsTheTimeBeforeEachEventAndIsToldAnewWhenOneComesBetween() {
    count(keyed("in").window(Windows.trailing(MINUTE).grace(MINUTE)));
    send("a@0", "a@1", "a@60");
    assertThat(out()).containsExactly("a -60..0: 1", "a -59..1: 2", "a 0..60: 2");
    watermark("in", 60);
    send("a@30");
    assertThat(out().subList(3, out().size())).containsExactly("a -30..30: 3", "a 0..60: 3");
  }

  @Test
  void eventsAGapApartAreOneSession() {
    count(keyed("in").window(Windows.session(Duration.ofSeconds(30))).whenClosed());
    send("a@0", "a@30", "b@0", "b@31");
    watermark("in", 100);
    assertThat(out()).containsExactlyInAnyOrder("a 0..30: 2", "b 0..0: 1", "b 31..31: 1");
  }

  @Test
  void anEventBetweenTwoSessionsMakesOneOfThemAndDeletesTheirResults() {
    Table<Window<String>, String> sessions =
        keyed("in")
            .window(Windows.session(Duration.ofSeconds(30)))
            .aggregate("all", "", (all, one) -> all + one + " ", TEXT);
    sessions.to("out");
    start();
    send("a@0", "a@31");
    watermark("in", 31);
    send("a@15");
    assertThat(
            test.results("out", TEXT).stream()
                .filter(it -> it.key().startsWith("a"))
                .skip(2)
                .map(it -> it.key() + " " + it.value()))
        .containsExactly(
            "a/1970-01-01T00:00:00Z/1970-01-01T00:00:00Z Optional.empty",
            "a/1970-01-01T00:00:31Z/1970-01-01T00:00:31Z Optional.empty",
            "a/1970-01-01T00:00:00Z/1970-01-01T00:00:31Z Optional[a@0 a@15 a@31 ]");
    assertThat(test.get(sessions, new Window<>("a", Instant.EPOCH, Instant.ofEpochSecond(31))))
        .contains("a@0 a@15 a@31 ");
  }

  @Test
  void aDayIsAsLongAsTheCalendarSays() {
    keyed("in")
        .window(Windows.days(ZoneId.of("Europe/Berlin")))
        .count("counts")
        .changes((day, count) -> day.start() + " " + Duration.between(day.start(), day.end()), TEXT)
        .to("out");
    start();
    send("a@" + Instant.parse("2026-10-25T12:00:00Z").getEpochSecond());
    assertThat(out()).containsExactly("2026-10-24T22:00:00Z PT25H");
  }

  @Test
  void anEventIsLateOnceTheGraceOfItsWindowIsOver() {
    count(keyed("in").window(Windows.tumbling(MINUTE)).late("late"));
    watermark("in", 69);
    send("a@59");
    watermark("in", 70);
    send("a@58");
    assertThat(out()).containsExactly("a 0..60: 1");
    assertThat(test.read("late", TEXT)).containsExactly("a@58");
    assertThat(late()).isOne();
  }

  @Test
  void withoutATopicALateEventIsOnlyCountedAlsoAfterACrash() {
    count(keyed("in").window(Windows.tumbling(MINUTE)));
    send("a@100");
    watermark("in", 100);
    send("a@101");
    test.crash();
    send("a@59");
    assertThat(out()).containsExactly("a 60..120: 1", "a 60..120: 2");
    assertThat(late()).isOne();
  }

  @Test
  void whenClosedThereIsOneResult() {
    count(keyed("in").window(Windows.tumbling(MINUTE)).whenClosed());
    send("a@1");
    watermark("in", 69);
    send("a@59");
    assertThat(out()).isEmpty();
    watermark("in", 70);
    assertThat(out()).containsExactly("a 0..60: 2");
    assertThat(test.results("out", TEXT).get(0).time()).isEqualTo(Instant.ofEpochMilli(59_999));
  }

  @Test
  void ofOneCycleChangesHasEachResultAndToTheLast() {
    Table<String, Long> counts = keyed("in").count("counts");
    counts.changes().to("each");
    counts.to("last");
    start();
    test.together(() -> send("a@1", "a@2", "a@3"));
    assertThat(test.read("each", Format.longs())).containsExactly(1L, 2L, 3L);
    assertThat(test.read("last", Format.longs())).containsExactly(3L);
  }

  @Test
  void theWatermarkIsThatOfTheQueueThatLags() {
    count(keyed("in").window(Windows.tumbling(MINUTE)).whenClosed());
    send("in", 3, "a@1");
    IntStream.range(0, 3).forEach(queue -> send("in", queue, "other@500"));
    send("in", 3, "a@2");
    assertThat(out()).isEmpty();
    send("in", 3, "other@70");
    assertThat(out()).containsExactly("a 0..60: 2");
  }

  @Test
  void aSilentQueueHoldsNobodyBackAndWhenAllAreSilentTheClockCounts() {
    count(keyed("in").window(Windows.tumbling(MINUTE)).whenClosed());
    send("a@1");
    test.advance(Duration.ofSeconds(20));
    send("a@100");
    test.advance(Duration.ofSeconds(9));
    assertThat(out()).isEmpty();
    test.advance(Duration.ofSeconds(1));
    assertThat(out()).containsExactly("a 0..60: 1");
    test.advance(Duration.ofSeconds(19));
    assertThat(out()).hasSize(1);
    test.advance(Duration.ofSeconds(1));
    assertThat(out()).containsExactly("a 0..60: 1", "a 60..120: 1");
  }

  @Test
  void anEventThatIsDatedAheadMovesTheWatermarkOnlyToItsArrival() {
    count(keyed("in").window(Windows.tumbling(MINUTE)));
    watermark("in", 1_000_000);
    send("a@990", "a@900");
    assertThat(out()).containsExactly("a 960..1020: 1");
    assertThat(late()).isOne();
  }

  private Table<String, String> joinNames() {
    Keyed<String, String> events = keyed("in");
    Table<String, String> names = topology.table("names", TEXT, TEXT);
    events.join(names, (event, name) -> event + " " + name, TEXT).to("out");
    events.leftJoin(names, (event, name) -> event + " " + name, TEXT).to("left");
    return names;
  }

  @Test
  void anEventGetsTheRowAsOfNowHoweverManyMessagesOfTheTableHaveArrivedBeforeIt() {
    joinNames();
    start();
    test.together(() -> {
      IntStream.rangeClosed(1, 5_000).forEach(it -> test.send("names", "a", "name " + it));
      send("a@1");
    });
    test.send("names", "a", "newer");
    send("a@0");
    assertThat(out()).containsExactly("a@1 name 5000", "a@0 newer");
  }

  @Test
  void withoutARowAJoinHasNothingAndALeftJoinNullForGood() {
    joinNames();
    start();
    send("a@1");
    test.send("names", "a", "Ann");
    assertThat(out()).isEmpty();
    assertThat(test.read("left", TEXT)).containsExactly("a@1 null");
  }

  @Test
  void streamsHaveOneResultForEachPairWithinTheTime() {
    keyed("in")
        .join(keyed("paid"), MINUTE, (order, payment) -> order + " " + payment, TEXT)
        .to("out");
    start();
    send("a@0", "a@0");
    send("paid", 1, "a@60", "a@61", "b@0");
    send("a@121");
    assertThat(out()).containsExactly("a@0 a@60", "a@0 a@60", "a@121 a@61");
  }

  @Test
  void aLeftJoinOfStreamsSaysNullOnlyWhenNoPartnerCanCome() {
    keyed("in")
        .leftJoin(
            keyed("paid").late("late"), MINUTE, (order, payment) -> order + " " + payment, TEXT)
        .to("out");
    start();
    send("a@0", "b@0");
    watermark("in", 500);
    watermark("paid", 70);
    send("paid", 0, "b@60");
    assertThat(out()).containsExactly("b@0 b@60");
    watermark("paid", 71);
    send("paid", 0, "a@60");
    assertThat(out()).containsExactly("b@0 b@60", "a@0 null");
    assertThat(test.read("late", TEXT)).containsExactly("a@60");
  }

  @Test
  void aTombstoneDeletesItsKeyForGoodAndIsPassedOnOnlyByTo() {
    Table<String, String> names = joinNames();
    names.to("copy");
    names.changes().to("changes");
    start();
    test.send("names", "a", "Ann");
    test.send("names", "b", "Bob");
    test.delete("names", "a");
    test.crash();
    send("a@1", "b@1");
    assertThat(out()).containsExactly("b@1 Bob");
    assertThat(test.scan(names, 10)).isEqualTo(Map.of("b", "Bob"));
    assertThat(test.results("copy", TEXT).stream().map(it -> it.key() + it.value()))
        .containsExactly("aOptional[Ann]", "bOptional[Bob]", "aOptional.empty");
    assertThat(test.results("changes", TEXT)).hasSize(2);
  }

  @Test
  void ofTwoMessagesOfATableTheLaterInTheQueueWinsAndWhatTheRetentionTookIsMissing() {
    Table<String, String> names = topology.table("names", TEXT, TEXT);
    MemoryCluster cluster = new MemoryCluster(1, "names");
    cluster.broker(0).append("names", 0, "gone", 0, TEXT.encode("long ago"));
    cluster.broker(0).deleteMessages("names");
    cluster.broker(0).append("names", 0, "a", 9_000, TEXT.encode("dated later"));
    cluster.broker(0).append("names", 0, "a", 1_000, TEXT.encode("sent later"));
    StreamsInstance instance = cluster.start(topology, OnPoison.STOP);
    cluster.settle();
    assertThat(((TableNode<String, String>) names).query(instance::queries).page(10).rows())
        .isEqualTo(Map.of("a", "sent later"));
  }

  @Test
  void resultsOfAKeyOrElseOfAQueueAreInOrderInOneQueue() {
    Stream<String> events = topology.stream("in", TEXT);
    events.to("plain");
    events
        .keyBy("by-letter", it -> it.substring(0, 1), TEXT)
        .reduce("last", (old, next) -> next)
        .changes()
        .to("keyed");
    MemoryCluster cluster = new MemoryCluster(1, "in");
    cluster.start(topology, OnPoison.STOP);
    cluster.start(topology, OnPoison.STOP);
    for (int i = 0; i < 400; i++) {
      cluster
          .broker(0)
          .append("in", i % 2, "", 0, TEXT.encode("ab".charAt(i % 2) + "" + (1_000 + i)));
      if (i == 200) {
        cluster.settle();
        cluster.start(topology, OnPoison.STOP);
      }
    }
    cluster.settle();
    for (String topic : List.of("plain", "keyed")) {
      Map<Integer, List<String>> queues =
          cluster.results(topic).stream()
              .collect(
                  Collectors.groupingBy(
                      Commit.Output::queue,
                      Collectors.mapping(it -> TEXT.decode(it.body()), Collectors.toList())));
      assertThat(queues.values())
          .hasSize(2)
          .allSatisfy(it -> assertThat(it).hasSize(200).isSorted());
    }
  }

  @Test
  void aProcessorKeepsItsStateAndItsTimersOverACrash() {
    Processor<String, String, Long, String> reminder =
        new Processor<>() {
          @Override
          public void event(String key, String event, Context<Long, String> context) {
            context.state(context.state() == null ? 1 : context.state() + 1);
            context.scheduleTimer(Instant.ofEpochSecond(600));
          }

          @Override
          public void timer(String key, Instant due, Context<Long, String> context) {
            context.emit(key + " had " + context.state() + " at " + due.getEpochSecond());
            context.state(null);
          }
        };
    keyed("in").process("reminder", Format.longs(), reminder, TEXT).to("out");
    start();
    send("a@1", "a@2");
    test.crash();
    watermark("in", 599);
    assertThat(out()).isEmpty();
    watermark("in", 600);
    assertThat(out()).containsExactly("a had 2 at 600");
  }

  @Test
  void everyAggregateHasItsValue() {
    Keyed<String, Long> numbers =
        topology.stream("in", Format.longs()).keyBy("all", it -> "k", TEXT);
    List<Table<String, ?>> tables =
        List.of(
            numbers.count("count"),
            numbers.sum("sum", it -> it),
            numbers.average("average", it -> (double) it),
            numbers.min("min", Comparator.naturalOrder()),
            numbers.max("max", Comparator.naturalOrder()),
            numbers.reduce("product", (one, other) -> one * other),
            numbers.aggregate("text", ">", (all, one) -> all + one, TEXT));
    start();
    List.of(5L, -2L, 3L).forEach(it -> test.send("in", "k", it));
    assertThat(tables.stream().map(it -> String.valueOf(test.get(it, "k").orElseThrow())))
        .containsExactly("3", "6", "2.0", "-2", "5", "-30", ">5-23");
    assertThat(test.get(tables.get(0), "nobody")).isEmpty();
  }
}
