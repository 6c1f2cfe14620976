package io.escrowmq.streams;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * A random topology, with the expected results of each step, which are computed directly from the
 * complete input. It has only steps whose results do not depend on the order in which queues are
 * read.
 */
final class RandomTopology {
  static final Format<Event> EVENTS =
      Format.of(
          it -> Format.text().encode(it.key() + "," + it.number() + "," + it.timeMs()),
          RandomTopology::parse);

  private static final Format<String> KEYS = Format.text();
  private static final int MAX_EVENTS = 400;

  final Topology topology = Topology.of("random");

  /** The expected events of each output topic, in any order. */
  final Map<String, Flow> streams = new LinkedHashMap<>();

  /** By topic: the last value of each ordering key. */
  final Map<String, Map<String, String>> tables = new LinkedHashMap<>();

  private final Random random;
  private final List<Flow> flows = new ArrayList<>();
  private final Table<String, Long> table;
  private final Map<String, Long> rows;
  private int names;
  private int tableSteps;

  /**
   * An event. A source step takes the event time from {@code timeMs}; in an expected result, {@code
   * timeMs} is the expected event time.
   */
  record Event(String key, long number, long timeMs) {}

  /** {@code timed} is false if the times of its events depend on the order of earlier ones. */
  record Flow(Stream<Event> stream, List<Event> expected, boolean timed) {
    List<String> shown(List<Event> events) {
      return events.stream()
          .map(it -> it.key() + " " + it.number() + (timed ? " at " + it.timeMs() : ""))
          .sorted()
          .toList();
    }

    /** Returns the events that a run has sent to a topic, as {@link #shown}. */
    List<String> results(MemoryCluster cluster, String topic) {
      return shown(
          cluster.results(topic).stream()
              .map(it -> {
                Event event = EVENTS.decode(it.body());
                return new Event(event.key(), event.number(), it.timeMs());
              })
              .toList());
    }
  }

  private record Cut(String key, long startMs, long endMs, long resultMs, List<Event> events) {}

  private static Event parse(byte[] bytes) {
    String[] parts = Format.text().decode(bytes).split(",", -1);
    return new Event(parts[0], Long.parseLong(parts[1]), Long.parseLong(parts[2]));
  }

  RandomTopology(Random random, Map<String, List<Event>> inputs, Map<String, Long> rows) {
    this.random = random;
    this.rows = rows;
    this.table = topology.table("rows", KEYS, Format.longs());
    inputs.forEach((topic, events) ->
        flows.add(
            new Flow(
                topology.stream(topic, EVENTS).timestamps(it -> Instant.ofEpochMilli(it.timeMs())),
                events,
                true)));
    for (int steps = 1 + random.nextInt(6); steps > 0; steps--) {
      Flow next = next(pick());
      streams.put(name(), next);
      if (next.expected().size() <= MAX_EVENTS) {
        flows.add(next);
      }
    }
    // Use a separate generator, so that seeds that once found a fault still produce the same steps
    // above.
    Random more = new Random(31L * inputs.hashCode() + rows.hashCode());
    if (more.nextBoolean()) {
      addTables(more);
      addOuterJoin(more);
    } else if (more.nextBoolean()) {
      addOrderedSteps(more);
    }
    streams.forEach((topic, flow) -> flow.stream().to(topic));
  }

  /** Returns a bound on the state that remains when windows, joins and timers have finished. */
  long maxRows() {
    // A table has seven keys, and a foreign-key join stores five rows for each.
    return 7L * (1 + tables.size() + 4L * tableSteps);
  }

  private void addTables(Random more) {
    RandomTables all = new RandomTables(more, this::name, new RandomTables.Drawn(table, rows));
    all.addCount(flows.get(more.nextInt(flows.size())));
    tableSteps = 1 + more.nextInt(3);
    for (int i = 0; i < tableSteps; i++) {
      all.addStep();
    }
    for (RandomTables.Drawn drawn : all.drawn.subList(1, all.drawn.size())) {
      Map<String, String> last = new HashMap<>();
      drawn.rows().forEach((key, value) -> last.put(key, "" + value));
      expect(drawn.table(), last);
    }
  }

  private void addOuterJoin(Random more) {
    List<Flow> timed = flows.stream().filter(Flow::timed).toList();
    Flow left = timed.get(more.nextInt(timed.size()));
    Flow right = timed.get(more.nextInt(timed.size()));
    long fromMs = (more.nextInt(4) - 2) * 3_000L;
    long toMs = fromMs + more.nextInt(3) * 3_000L;
    int divisor = 1 + more.nextInt(2);
    BiPredicate<Event, Event> condition =
        (one, other) -> (one.number() + other.number()) % divisor == 0;
    BiPredicate<Event, Event> matches =
        (one, other) ->
            one.key().equals(other.key())
                && other.timeMs() >= one.timeMs() + fromMs
                && other.timeMs() <= one.timeMs() + toMs
                && condition.test(one, other);
    BiFunction<Event, Event, Event> joiner =
        (one, other) ->
            one == null
                ? plus(other, 2_000L)
                : other == null
                    ? plus(one, null)
                    : new Event(
                        one.key(),
                        one.number() + other.number(),
                        Math.max(one.timeMs(), other.timeMs()));
    List<Event> expected = new ArrayList<>();
    for (Event one : left.expected()) {
      List<Event> partners = right.expected().stream().filter(it -> matches.test(one, it)).toList();
      partners.forEach(it -> expected.add(joiner.apply(one, it)));
      if (partners.isEmpty()) {
        expected.add(joiner.apply(one, null));
      }
    }
    right.expected().stream()
        .filter(other -> left.expected().stream().noneMatch(it -> matches.test(it, other)))
        .forEach(it -> expected.add(joiner.apply(null, it)));
    JoinWindow window = new JoinWindow(Duration.ofMillis(fromMs), Duration.ofMillis(toMs));
    streams.put(
        name(),
        new Flow(
            keyed(left).outerJoin(name(), keyed(right), window, condition, joiner, EVENTS),
            expected,
            true));
  }

  /** Sums the last 6 s for each event, and then those sums in sessions without a grace period. */
  private void addOrderedSteps(Random more) {
    List<Flow> timed = flows.stream().filter(Flow::timed).toList();
    Flow input = timed.get(more.nextInt(timed.size()));
    List<Event> sums = new ArrayList<>();
    List<Event> sessions = new ArrayList<>();
    input.expected().stream()
        .sorted(Comparator.comparingLong(Event::timeMs))
        .collect(Collectors.groupingBy(Event::key))
        .forEach((key, events) -> {
          List<Event> ofKey =
              events.stream()
                  .map(it ->
                      new Event(
                          key,
                          total(between(events, it.timeMs() - MovingSum.RANGE_MS, it.timeMs())),
                          it.timeMs()))
                  .toList();
          sums.addAll(ofKey);
          sessions(key, ofKey, 3_000)
              .forEach(it -> sessions.add(new Event(key, total(it.events()), it.startMs())));
        });
    Flow moving =
        new Flow(
            keyed(input)
                .inOrder(Duration.ofSeconds(5))
                .process(name(), KEYS, new MovingSum(), EVENTS),
            sums,
            true);
    streams.put(name(), moving);
    Stream<Event> merged =
        keyed(moving)
            .window(Windows.session(Duration.ofSeconds(3)).grace(Duration.ZERO))
            .whenClosed()
            .aggregate(name(), 0L, (sum, it) -> sum + it.number(), Long::sum, Format.longs())
            .changes(
                (window, sum) -> new Event(window.key(), sum, window.start().toEpochMilli()),
                EVENTS)
            .withEventTime(it -> Instant.ofEpochMilli(it.timeMs()));
    streams.put(name(), new Flow(merged, sessions, true));
  }

  private static long total(List<Event> events) {
    return events.stream().mapToLong(Event::number).sum();
  }

  private static final class MovingSum implements Processor<String, Event, String, Event> {
    static final long RANGE_MS = 6_000;

    @Override
    public void buffered(String key, Event event, Context<String, Event> context) {
      Context.SortedState<Long> sums = context.sortedState(Format.longs());
      long timeMs = context.time().toEpochMilli();
      sums.put(timeMs, Objects.requireNonNullElse(sums.get(timeMs), 0L) + event.number());
      context.scheduleTimer(context.time().plusMillis(RANGE_MS));
    }

    @Override
    public void event(String key, Event event, Context<String, Event> context) {
      List<Long> sums =
          context.sortedState(Format.longs()).values(Long.MIN_VALUE, context.time().toEpochMilli());
      context.emit(new Event(key, sums.stream().reduce(0L, Long::sum), 0));
    }

    @Override
    public void timer(String key, Instant due, Context<String, Event> context) {
      context.sortedState(Format.longs()).put(due.toEpochMilli() - RANGE_MS, null);
    }
  }

  private String name() {
    return "step-" + ++names;
  }

  /** Picks a stream at random, preferring the newest, so that long chains of steps form. */
  private Flow pick() {
    return flows.get(random.nextBoolean() ? flows.size() - 1 : random.nextInt(flows.size()));
  }

  private Keyed<String, Event> keyed(Flow flow) {
    return flow.stream().keyBy(name(), Event::key, KEYS);
  }

  private Flow next(Flow flow) {
    return switch (random.nextInt(flow.timed() ? 11 : 6)) {
      case 0 ->
          flat(
              flow,
              flow.stream().filter(it -> it.number() % 3 != 0),
              it -> it.number() % 3 != 0 ? List.of(it) : List.of());
      case 1 -> {
        Function<Event, List<Event>> copies =
            it ->
                LongStream.range(0, it.number() % 3)
                    .mapToObj(
                        i -> new Event("k" + (it.number() + i) % 7, it.number() + i, it.timeMs()))
                    .toList();
        yield flat(flow, flow.stream().flatMap(copies, EVENTS), copies);
      }
      case 2 -> branches(flow, pick());
      case 3 -> counts(flow);
      case 4 ->
          flat(
              flow,
              keyed(flow).join(table, RandomTopology::plus, EVENTS),
              it -> rows.containsKey(it.key()) ? List.of(plus(it, rows.get(it.key()))) : List.of());
      case 5 ->
          flat(
              flow,
              keyed(flow).leftJoin(table, RandomTopology::plus, EVENTS),
              it -> List.of(plus(it, rows.get(it.key()))));
      case 6 -> join(flow, Optional.of(pick()).filter(Flow::timed).orElse(flow));
      case 7 -> buckets(flow);
      default -> windows(flow);
    };
  }

  private static Event plus(Event event, Long more) {
    return new Event(event.key(), event.number() + (more == null ? 1_000 : more), event.timeMs());
  }

  private static Flow flat(Flow flow, Stream<Event> stream, Function<Event, List<Event>> plainly) {
    return new Flow(
        stream,
        flow.expected().stream().flatMap(it -> plainly.apply(it).stream()).toList(),
        flow.timed());
  }

  private static Flow branches(Flow flow, Flow other) {
    List<Stream<Event>> parts =
        flow.stream().branch(List.of(it -> it.number() % 2 == 0, it -> it.number() % 3 == 0));
    List<Event> expected = new ArrayList<>(other.expected());
    flow.expected()
        .forEach(it -> {
          if (it.number() % 2 == 0 || it.number() % 3 != 0) {
            expected.add(it.number() % 2 == 0 ? plus(it, 1L) : it);
          }
        });
    return new Flow(
        parts.get(0).map(it -> plus(it, 1L), EVENTS).merge(parts.get(2)).merge(other.stream()),
        expected,
        flow.timed() && other.timed());
  }

  private Flow counts(Flow flow) {
    Table<String, Long> counts = keyed(flow).count(name());
    Map<String, Long> sofar = new HashMap<>();
    List<Event> expected =
        flow.expected().stream()
            .map(it -> new Event(it.key(), sofar.merge(it.key(), 1L, Long::sum), 0))
            .toList();
    Map<String, String> last = new HashMap<>();
    sofar.forEach((key, count) -> last.put(key, "" + count));
    expect(counts, last);
    return new Flow(
        counts.changes((key, count) -> new Event(key, count, 0), EVENTS), expected, false);
  }

  private void expect(Table<?, Long> results, Map<String, String> last) {
    String topic = name();
    results.to(topic);
    tables.put(topic, last);
  }

  private Flow join(Flow left, Flow right) {
    long withinMs = random.nextInt(4) * 3_000L;
    boolean keepsAlone = random.nextBoolean();
    BiFunction<Event, Event, Event> joiner =
        (one, other) -> plus(one, other == null ? null : other.number());
    List<Event> expected = new ArrayList<>();
    for (Event one : left.expected()) {
      List<Event> partners =
          right.expected().stream()
              .filter(it ->
                  it.key().equals(one.key()) && Math.abs(it.timeMs() - one.timeMs()) <= withinMs)
              .toList();
      partners.forEach(it ->
          expected.add(
              new Event(
                  one.key(), one.number() + it.number(), Math.max(one.timeMs(), it.timeMs()))));
      if (partners.isEmpty() && keepsAlone) {
        expected.add(plus(one, null));
      }
    }
    Duration within = Duration.ofMillis(withinMs);
    return new Flow(
        keepsAlone
            ? keyed(left).leftJoin(keyed(right), within, joiner, EVENTS)
            : keyed(left).join(keyed(right), within, joiner, EVENTS),
        expected,
        true);
  }

  /**
   * Adds a processor that counts the events of each 20 s interval, and emits the count 10 s after
   * the interval.
   */
  private Flow buckets(Flow flow) {
    Processor<String, Event, String, Event> processor =
        new Processor<>() {
          @Override
          public void event(String key, Event event, Context<String, Event> context) {
            long dueMs = dueOf(context.time().toEpochMilli());
            context.state(Objects.toString(context.state(), "") + "<" + dueMs + ">");
            context.scheduleTimer(Instant.ofEpochMilli(dueMs));
          }

          @Override
          public void timer(String key, Instant due, Context<String, Event> context) {
            String own = "<" + due.toEpochMilli() + ">";
            String rest = context.state().replace(own, "");
            context.emit(
                new Event(key, (context.state().length() - rest.length()) / own.length(), 0));
            context.state(rest.isEmpty() ? null : rest);
          }
        };
    Map<Event, Long> counts =
        flow.expected().stream()
            .collect(
                Collectors.groupingBy(
                    it -> new Event(it.key(), 0, dueOf(it.timeMs())), Collectors.counting()));
    return new Flow(
        keyed(flow).process(name(), KEYS, processor, EVENTS),
        counts.entrySet().stream().map(it -> plus(it.getKey(), it.getValue())).toList(),
        true);
  }

  private static long dueOf(long timeMs) {
    return timeMs / 20_000 * 20_000 + 30_000;
  }

  private Flow windows(Flow flow) {
    long sizeMs = (1 + random.nextInt(4)) * 6_000L;
    long advanceMs = sizeMs / (1 + random.nextInt(3));
    int kind = random.nextInt(3);
    Duration size = Duration.ofMillis(sizeMs);
    Windows windows =
        List.of(
                Windows.hopping(size, Duration.ofMillis(advanceMs)),
                Windows.trailing(size),
                Windows.session(size))
            .get(kind);
    List<Cut> cuts = new ArrayList<>();
    flow.expected().stream()
        .sorted(Comparator.comparingLong(Event::timeMs))
        .collect(Collectors.groupingBy(Event::key))
        .forEach((key, events) ->
            cuts.addAll(
                kind == 0
                    ? hopping(key, events, sizeMs, advanceMs)
                    : kind == 1 ? trailing(key, events, sizeMs) : sessions(key, events, sizeMs)));
    Windowed<String, Event> windowed =
        keyed(flow).window(windows.grace(Duration.ofSeconds(5 + random.nextInt(3) * 20L)));
    ToLongFunction<Cut> sum = it -> it.events().stream().mapToLong(Event::number).sum();
    expect(
        sumOf(windowed),
        cuts.stream()
            .collect(
                Collectors.toMap(
                    it ->
                        it.key()
                            + "/"
                            + Instant.ofEpochMilli(it.startMs())
                            + "/"
                            + Instant.ofEpochMilli(it.endMs()),
                    it -> "" + sum.applyAsLong(it))));
    return new Flow(
        sumOf(windowed.whenClosed())
            .changes((window, total) -> new Event(window.key(), total, 0), EVENTS),
        cuts.stream().map(it -> new Event(it.key(), sum.applyAsLong(it), it.resultMs())).toList(),
        true);
  }

  private Table<Window<String>, Long> sumOf(Windowed<String, Event> windowed) {
    return random.nextBoolean()
        ? windowed.sum(name(), Event::number)
        : windowed.aggregate(name(), 0L, (sum, it) -> sum + it.number(), Format.longs());
  }

  private static List<Event> between(List<Event> events, long fromMs, long toMs) {
    return events.stream().filter(it -> it.timeMs() >= fromMs && it.timeMs() <= toMs).toList();
  }

  private static List<Cut> hopping(String key, List<Event> events, long sizeMs, long advanceMs) {
    return LongStream.rangeClosed(
            (events.get(0).timeMs() - sizeMs) / advanceMs,
            events.get(events.size() - 1).timeMs() / advanceMs)
        .map(it -> it * advanceMs)
        .mapToObj(start ->
            new Cut(
                key,
                start,
                start + sizeMs,
                start + sizeMs - 1,
                between(events, start, start + sizeMs - 1)))
        .filter(it -> !it.events().isEmpty())
        .toList();
  }

  private static List<Cut> trailing(String key, List<Event> events, long sizeMs) {
    return events.stream()
        .map(Event::timeMs)
        .distinct()
        .map(end -> new Cut(key, end - sizeMs, end, end, between(events, end - sizeMs + 1, end)))
        .toList();
  }

  private static List<Cut> sessions(String key, List<Event> events, long gapMs) {
    List<Cut> cuts = new ArrayList<>();
    int first = 0;
    for (int i = 0; i < events.size(); i++) {
      long endMs = events.get(i).timeMs();
      if (i == events.size() - 1 || events.get(i + 1).timeMs() - endMs > gapMs) {
        cuts.add(
            new Cut(key, events.get(first).timeMs(), endMs, endMs, events.subList(first, i + 1)));
        first = i + 1;
      }
    }
    return cuts;
  }
}
