package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.Key;
import io.escrowmq.streams.runtime.Program;
import io.escrowmq.streams.runtime.Slot;
import io.escrowmq.streams.runtime.Store;
import io.escrowmq.streams.runtime.Work;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * A topology under construction.
 */
final class Graph implements Topology {
  private static final Pattern TOPIC = Pattern.compile("[A-Za-z0-9_|%-]{1,127}");

  private final String application;
  private final List<Node> nodes = new ArrayList<>();
  private final Map<String, Reading> sources = new LinkedHashMap<>();
  private final Set<String> outputs = new LinkedHashSet<>();
  private final Map<String, Plan.Step> named = new LinkedHashMap<>();

  /**
   * Each element is a {@link Partitioning} or a {@link Program.Timed}.
   */
  private final List<Object> steps = new ArrayList<>();

  /**
   * For each topic, the step that assigns the event time with which its events reach keyed steps.
   */
  private final Map<String, Node> clocks = new ConcurrentHashMap<>();

  private volatile boolean started;

  /**
   * An input topic.
   */
  record Reading(Node node, Format<?> values, Program.Sink<byte[]> sink, boolean isTable) {}

  Graph(String application) {
    this.application = checkedName("an application", application);
  }

  private static String checkedName(String what, String name) {
    if (!Plan.NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name of %s must have 1 to 48 letters, digits, - and _, not '%s'".formatted(what, name));
    }
    return name;
  }

  private static String checkedTopic(String topic) {
    if (!TOPIC.matcher(topic).matches()) {
      throw new IllegalArgumentException(
          "the name of a topic must have 1 to 127 letters, digits, -, _, | and %, not '" + topic + "'");
    }
    return topic;
  }

  /**
   * Generates a name for an unnamed step that is stable across versions of the topology.
   */
  static String nameOf(String kind, String about) {
    String plain = kind + "-" + about;
    if (Plan.NAME.matcher(plain).matches()) {
      return plain;
    }
    CRC32 sum = new CRC32();
    sum.update(about.getBytes(UTF_8));
    return kind + "-" + HexFormat.of().toHexDigits((int) sum.getValue());
  }

  @Override
  public String application() {
    return application;
  }

  @Override
  public <V> Stream<V> stream(String topic, Format<V> values) {
    Node node = node("from " + checkedTopic(topic));
    StreamNode<V> stream = new StreamNode<>(this, node, values, Timing.of(topic, node));
    read(
        topic,
        new Reading(
            node,
            values,
            (body, work) -> stream.accept(Formats.decoded(values, body), work),
            false));
    return stream;
  }

  @Override
  public <K, V> Table<K, V> table(String topic, Format<K> keys, Format<V> values) {
    Node node = node("table " + checkedTopic(topic));
    Partitioning<byte[]> rows =
        new Partitioning<>(
            nameOf("table", topic), Formats.BYTES, Timing.of(topic, node).upstream(), topic);
    Store store = Store.ofValues(rows.name());
    TableNode<K, V> table =
        TableNode.ofValues(
            this,
            node,
            keys,
            values,
            new TableNode.Plain<>(rows, store, keys, bytes -> Formats.decoded(values, bytes)));
    read(
        topic,
        new Reading(
            node,
            values,
            (body, work) -> work.handOver(rows.name(), keyOf(work, keys), body),
            true));
    add(rows, "table " + topic);
    rows.follow(
        store,
        (body, work) -> {
          V value = body.length == 0 ? null : Formats.decoded(values, body);
          work.put(store, work.state(store), Slot.ONLY, value == null ? null : body);
          table.changed(null, value, work);
        });
    return table;
  }

  /**
   * Re-encodes the table's key, so that it equals an event's key however the producer formatted it.
   */
  private static <K> Key keyOf(Work work, Format<K> keys) {
    if (work.orderingKey().isEmpty()) {
      throw new IllegalArgumentException(
          "a message of a table has no ordering key; send it with one");
    }
    return new Key(keys.encode(Formats.decoded(keys, work.orderingKey().getBytes(UTF_8))));
  }

  private void read(String topic, Reading reading) {
    if (sources.putIfAbsent(topic, reading) != null) {
      throw new IllegalArgumentException(
          "topic " + topic + " is read already; attach several steps to the existing stream or table");
    }
  }

  Optional<Reading> reading(String topic) {
    return Optional.ofNullable(sources.get(topic));
  }

  Node node(String label, Node... before) {
    if (started) {
      throw new IllegalStateException(
          "topology " + application + " has been started, and cannot be changed");
    }
    nodes.add(new Node(nodes.size() + 1, label, List.of(before)));
    return nodes.get(nodes.size() - 1);
  }

  void requireOwn(Graph other) {
    if (!equals(other)) {
      throw new IllegalArgumentException(
          "the stream or table belongs to topology " + other.application + ", not to this one");
    }
  }

  String output(String topic) {
    outputs.add(checkedTopic(topic));
    return topic;
  }

  /**
   * Registers a step or store name. {@code meaning} is the state signature, which describes how the state is interpreted.
   */
  void name(String name, String meaning, boolean handsOver) {
    if (named.putIfAbsent(
            checkedName("a step or a store", name), new Plan.Step(name, meaning, handsOver))
        != null) {
      throw new IllegalArgumentException(
          "topology %s has two steps or stores with the name %s".formatted(application, name));
    }
  }

  void add(Partitioning<?> step, String meaning) {
    name(step.name(), meaning, true);
    steps.add(step);
  }

  void add(Program.Timed step) {
    steps.add(step);
  }

  /**
   * Records that the events of these topics reach a keyed step, with the event times that the given steps assigned.
   */
  void keyed(Timing timing) {
    for (Timing.Clock clock : timing.clocks()) {
      if (!clock.step().equals(clocks.computeIfAbsent(clock.topic(), it -> clock.step()))) {
        throw new IllegalArgumentException(
            ("events of topic %s reach keyBy with different times; call timestamps once," + " before the stream branches")
                .formatted(clock.topic()));
      }
    }
  }

  boolean isClock(String topic, Node step) {
    return step.equals(clocks.get(topic));
  }

  @Override
  public String describe() {
    return Node.text(application, nodes) + "\n" + Node.drawing(nodes);
  }

  /**
   * Compiles the topology into its executable form.
   */
  Program compile(OnPoison poison) {
    if (sources.isEmpty()) {
      throw new IllegalArgumentException("topology " + application + " reads no topic");
    }
    started = true;
    Map<String, Program.Source> reading = new HashMap<>();
    sources.forEach((topic, it) ->
        reading.put(
            topic,
            new Program.Source(
                it.sink(), it.isTable(), clocks.getOrDefault(topic, it.node()).equals(it.node()))));
    List<String> inputs = new ArrayList<>(sources.keySet());
    if (poison == OnPoison.DEAD_LETTER) {
      inputs.add("%RETRY%" + application);
    }
    Set<String> timed = timedSteps();
    List<Program.Step> all = new ArrayList<>();
    steps.forEach(it ->
        all.add(
            it instanceof Partitioning<?> step
                ? step.compile(timed.contains(step.name()))
                : (Program.Step) it));
    // Tables go first, because they depend on nothing and joins depend on them.
    all.sort(
        Comparator.comparing(
            it -> !(it instanceof Program.HandOver step) || step.table().isEmpty()));
    List<String> watermarks = new ArrayList<>(List.of(TaskRow.SOURCE));
    if (sources.values().stream().anyMatch(Reading::isTable)) {
      watermarks.add(TaskRow.ARRIVAL);
    }
    watermarks.addAll(timed);
    Plan plan =
        new Plan(
            inputs,
            List.copyOf(outputs),
            List.copyOf(named.values()),
            Node.text(application, nodes),
            Node.drawing(nodes));
    return new Program(application, plan, reading, all, watermarks);
  }

  /**
   * Returns the steps that have timers, and all steps whose watermarks they wait for.
   */
  private Set<String> timedSteps() {
    Set<String> timed = new LinkedHashSet<>();
    for (int i = steps.size() - 1; i >= 0; i--) {
      if (steps.get(i) instanceof Program.Timed step) {
        timed.add(step.name());
        timed.addAll(step.inputs());
      } else if (steps.get(i) instanceof Partitioning<?> step && timed.contains(step.name())) {
        step.upstream().stream()
            .filter(it -> it.topic().isEmpty())
            .forEach(it -> timed.add(it.watermark()));
      }
    }
    return timed;
  }
}
