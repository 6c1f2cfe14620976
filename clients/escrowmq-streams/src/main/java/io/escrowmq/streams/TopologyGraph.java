package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.escrowmq.light.internal.TopicNames;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.internal.EventTimeSource;
import io.escrowmq.streams.internal.OrderDependencyAnalyzer;
import io.escrowmq.streams.internal.OutputTopics;
import io.escrowmq.streams.internal.ReadAheadFormat;
import io.escrowmq.streams.internal.StateCompatibilityChecker;
import io.escrowmq.streams.internal.StepNames;
import io.escrowmq.streams.internal.StoreHints;
import io.escrowmq.streams.internal.TableMessages;
import io.escrowmq.streams.internal.TopologyNode;
import io.escrowmq.streams.runtime.CompiledTopology;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateKey;
import io.escrowmq.streams.runtime.StateStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A topology under construction. */
final class TopologyGraph implements Topology, StoreHints.Provider {

  private final String application;
  private final List<TopologyNode> nodes = new ArrayList<>();
  private final Map<String, InputTopic> sources = new LinkedHashMap<>();
  private final OutputTopics outputs;
  private final StateCompatibilityChecker compatibility;

  /** Each element is a {@link RepartitionStep} or a {@link CompiledTopology.TimerStep}. */
  private final List<Object> steps = new ArrayList<>();

  /** For each topic, the step that assigns the event time that its keyed steps use. */
  private final Map<String, TopologyNode> timestampSteps = new ConcurrentHashMap<>();

  /** For each topic, the first step that assigns an event time. */
  private final Map<String, TopologyNode> firstTimestampSteps = new HashMap<>();

  private final Set<String> fromOldest = new LinkedHashSet<>();
  private final Map<String, CompiledTopology.Sink<byte[]>> resendTargets = new HashMap<>();
  private String versionLine = "";
  private volatile boolean started;

  /** An input topic. */
  record InputTopic(
      TopologyNode topologyNode,
      Format<?> values,
      CompiledTopology.Sink<byte[]> sink,
      boolean isTable,
      CompiledTopology.@Nullable ReadAhead readAhead) {}

  TopologyGraph(String application) {
    this.application = checkedName("an application", application);
    this.outputs = new OutputTopics(application);
    this.compatibility = new StateCompatibilityChecker(application);
  }

  private static String checkedName(String what, String name) {
    if (!Plan.NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name of %s must have 1 to 48 letters, digits, - and _, not '%s'"
              .formatted(what, name));
    }
    return name;
  }

  private static String checkedTopic(String topic) {
    if (!TopicNames.isValid(topic)) {
      throw new IllegalArgumentException(
          "the name of a topic must have 1 to 127 letters, digits, -, _, | and %, not '"
              + topic
              + "'");
    }
    return topic;
  }

  @Override
  public String application() {
    return application;
  }

  @Override
  public <V> Stream<V> stream(String topic, Format<V> values) {
    TopologyNode node = node("from " + checkedTopic(topic));
    StreamNode<V> stream = new StreamNode<>(this, node, values, EventTimeSource.of(topic, node));
    read(
        topic,
        new InputTopic(
            node,
            values,
            (body, context) -> {
              byte[] input = StandardFormats.input(values, body, context);
              Format<V> format = StandardFormats.forInput(values, context);
              stream.forward(StandardFormats.decodedEvent(format, input), input, context);
            },
            false,
            values instanceof ReadAheadFormat<?> it
                ? CompiledTopology.ReadAhead.of(it::decodeAhead, stream)
                : null));
    return stream;
  }

  @Override
  public <K, V> Table<K, V> table(String topic, Format<K> keys, Format<V> values) {
    return tableOf(topic, (row, context) -> keyOf(context, keys), keys, values);
  }

  @Override
  public <K, V> Table<K, V> table(
      String topic, Function<V, K> key, Format<K> keys, Format<V> values) {
    return tableOf(
        topic,
        (row, context) ->
            row.length == 0
                ? keyOf(context, keys)
                : new StateKey(
                    keys.encode(
                        StandardFormats.requirePresent(
                            key.apply(StandardFormats.decodedInput(values, row)),
                            "the key of a row of " + topic))),
        keys,
        values);
  }

  private <K, V> Table<K, V> tableOf(
      String topic,
      BiFunction<byte[], ProcessingContext, StateKey> key,
      Format<K> keys,
      Format<V> values) {
    TopologyNode node = node("table " + checkedTopic(topic));
    RepartitionStep<byte[]> step =
        new RepartitionStep<>(
            StepNames.of("table", topic),
            StandardFormats.BYTES,
            EventTimeSource.of(topic, node).upstream(),
            topic);
    TableRows<K, V> rows =
        new TableRows<>(
            step,
            StateStore.ofValues(step.name()),
            keys,
            bytes -> StandardFormats.decoded(values, bytes));
    rows.readInput = bytes -> StandardFormats.decodedInput(values, bytes);
    rows.ownsRows = true;
    CompiledTopology.Sink<byte[]> source =
        (sent, context) -> {
          byte[] body = TableMessages.isTombstone(context.message()) ? new byte[0] : sent;
          byte[] row = StandardFormats.input(values, body, context);
          if (body.length > 0 && StandardFormats.bodyOf(values) instanceof JsonFormat<?> json) {
            json.checkDescribed(body, context.message().properties());
          }
          context.repartition(step.name(), key.apply(row, context), body.length == 0 ? body : row);
        };
    read(topic, new InputTopic(node, values, source, true, null));
    add(step, "table " + topic);
    step.follow(
        rows.store,
        (row, context) -> {
          rows.expireIfDue(context);
          rows.put(row.length == 0 ? null : row, context);
        });
    return TableNode.of(node, this, rows, values);
  }

  @Override
  public <K, S> Table<K, S> processorState(String store, Format<K> keys, Format<S> states) {
    if (compatibility.steps().stream()
        .noneMatch(it -> it.name().equals(store) && it.meaning().startsWith("processor "))) {
      throw new IllegalArgumentException(
          "topology %s has no processor with the store %s".formatted(application, store));
    }
    if (storeHints().changelogStores().contains(store)) {
      throw new IllegalArgumentException(
          "store "
              + store
              + " belongs to an SQL statement and cannot be queried; read the statement's output topic");
    }
    return new TableNode<>(
        this,
        new TopologyNode(0, "state of " + store, List.of()),
        null,
        states,
        TableNode.sourceOf(
            StateStore.ofSlots(store, state -> StateStore.NEVER),
            keys,
            bytes -> StandardFormats.decoded(states, bytes)),
        null);
  }

  /**
   * Re-encodes the table's key, so that it equals an event's key however the producer formatted it.
   */
  private static <K> StateKey keyOf(ProcessingContext context, Format<K> keys) {
    String key = TableMessages.keyOf(context.message());
    if (key.isEmpty()) {
      throw new IllegalArgumentException(
          "a message of a table has no ordering key and no keys; the producer must set one of"
              + " them to the row's key, or table() must take the key from a value that is not empty");
    }
    return new StateKey(keys.encode(StandardFormats.decoded(keys, key.getBytes(UTF_8))));
  }

  private void read(String topic, InputTopic inputTopic) {
    if (sources.putIfAbsent(topic, inputTopic) != null) {
      throw new IllegalArgumentException(
          "topic "
              + topic
              + " is already read by this topology; attach further steps to the existing"
              + " stream or table");
    }
  }

  Optional<InputTopic> reading(String topic) {
    return Optional.ofNullable(sources.get(topic));
  }

  @Override
  public void stateSignature(String store, String signature) {
    requireNotStarted();
    compatibility.addSignature(store, signature);
  }

  @Override
  public void version(String version) {
    requireNotStarted();
    versionLine = "  Version: " + requireNonNull(version, "version") + "\n";
  }

  @Override
  public void readFromOldest(String topic) {
    requireNotStarted();
    if (!sources.containsKey(topic)) {
      throw new IllegalArgumentException(
          "topology %s does not read topic %s; call stream() first".formatted(application, topic));
    }
    fromOldest.add(topic);
  }

  @Override
  public StoreHints storeHints() {
    return compatibility.hints();
  }

  private void requireNotStarted() {
    if (started) {
      throw new IllegalStateException(
          "topology " + application + " has been started, and cannot be changed");
    }
  }

  TopologyNode node(String label, TopologyNode... predecessors) {
    requireNotStarted();
    nodes.add(new TopologyNode(nodes.size() + 1, label, List.of(predecessors)));
    return nodes.get(nodes.size() - 1);
  }

  void requireOwn(TopologyGraph other) {
    if (!equals(other)) {
      throw new IllegalArgumentException(
          application.equals(other.application)
              ? "the stream or table belongs to another Topology object with the name "
                  + application
                  + "; use a stream or table that was built from this object"
              : "the stream or table belongs to topology "
                  + other.application
                  + ", not to this one");
    }
  }

  String output(String topic) {
    return outputs.add(checkedTopic(topic));
  }

  String lateOutput() {
    return outputs.addLate();
  }

  /**
   * Registers a step or store name. {@code stateSignature} describes how the state is interpreted.
   */
  void registerName(String name, String stateSignature, boolean repartitions) {
    compatibility.add(
        new Plan.Step(checkedName("a step or a store", name), stateSignature, repartitions));
  }

  void addResendTarget(String name, CompiledTopology.Sink<byte[]> sink) {
    if (resendTargets.putIfAbsent(
            checkedName("a step", name) + CompiledTopology.RESULT_ROUTE_SUFFIX, sink)
        != null) {
      throw new IllegalArgumentException(
          "topology %s has two steps with the name %s".formatted(application, name));
    }
  }

  StateCompatibilityChecker compatibility() {
    return compatibility;
  }

  /** Casts a table to its implementation. Throws if the table belongs to another topology. */
  <K, V> TableNode<K, V> own(Table<K, V> table) {
    TableNode<K, V> own = (TableNode<K, V>) table;
    requireOwn(own.graph());
    return own;
  }

  /** Adds a step through which an operator repartitions serialized values. */
  RepartitionStep<byte[]> internalStep(String name, String stateSignature, EventTimeSource time) {
    RepartitionStep<byte[]> step =
        new RepartitionStep<>(name, StandardFormats.BYTES, time.upstream(), "");
    add(step, stateSignature);
    return step;
  }

  /**
   * Applies a changed grace period to a store's timers and to the steps that receive its results.
   *
   * @param shiftMs see {@link CompiledTopology.TimerStep#shiftMs}
   * @param delayMs how far the results' event times may lag the store's watermark after the shift
   */
  void shift(String store, long shiftMs, long delayMs) {
    for (int i = 0; i < steps.size(); i++) {
      if (steps.get(i) instanceof RepartitionStep<?> step) {
        step.setDelay(store, delayMs);
      } else if (steps.get(i) instanceof CompiledTopology.TimerStep it && it.name().equals(store)) {
        steps.set(
            i,
            new CompiledTopology.TimerStep(
                it.store(),
                it.inputs(),
                it.sink(),
                it.drop(),
                it.delayMs() == CompiledTopology.TimerStep.NO_RESULTS ? it.delayMs() : delayMs + 1,
                it.otherStores(),
                shiftMs,
                it.bufferedEvent()));
      }
    }
  }

  private synchronized CompiledTopology adapt(Optional<Open.StoredSteps> stored, OnPoison poison) {
    compatibility.adopt(stored);
    return compile(poison);
  }

  void add(RepartitionStep<?> step, String stateSignature) {
    registerName(step.name(), stateSignature, true);
    steps.add(step);
  }

  void add(CompiledTopology.TimerStep step) {
    steps.add(step);
  }

  /**
   * Records which step assigned the event time of each input topic whose events reach a {@code
   * keyBy}. Throws if a topic's events reach {@code keyBy} steps with times from different steps,
   * because a topic has only one watermark.
   */
  void keyed(EventTimeSource eventTimeSource) {
    for (EventTimeSource.TimestampStep timestampStep : eventTimeSource.timestampSteps()) {
      if (!timestampStep
          .step()
          .equals(
              timestampSteps.computeIfAbsent(timestampStep.topic(), it -> timestampStep.step()))) {
        throw new IllegalArgumentException(
            ("events of topic %s reach keyBy with different times; call timestamps once,"
                    + " before the stream branches")
                .formatted(timestampStep.topic()));
      }
    }
  }

  /**
   * Records the first step that assigns event times for each topic. Applications that read this
   * topology's results wait for those event times.
   */
  void timestamped(EventTimeSource eventTimeSource) {
    eventTimeSource
        .timestampSteps()
        .forEach(it -> firstTimestampSteps.putIfAbsent(it.topic(), it.step()));
  }

  boolean isTimestampStep(String topic, TopologyNode step) {
    return step.equals(timestampSteps.get(topic));
  }

  @Override
  public String describe() {
    return TopologyNode.text(application, nodes) + "\n" + TopologyNode.mermaidDiagram(nodes);
  }

  /** Compiles the topology into its executable form. */
  synchronized CompiledTopology compile(OnPoison poison) {
    if (sources.isEmpty()) {
      throw new IllegalArgumentException("topology " + application + " reads no topic");
    }
    compatibility.requireSignaturesHaveStores();
    started = true;
    enableChangelogs();
    firstTimestampSteps.forEach(timestampSteps::putIfAbsent);
    List<String> inputs = new ArrayList<>(sources.keySet());
    if (poison == OnPoison.DEAD_LETTER) {
      inputs.add("%RETRY%" + application);
    }
    Set<String> timed = timedSteps();
    List<CompiledTopology.Step> all = new ArrayList<>();
    steps.forEach(it ->
        all.add(
            it instanceof RepartitionStep<?> step
                ? step.compile(timed.contains(step.name()))
                : (CompiledTopology.Step) it));
    // Run the steps of input tables first: they depend on no other step, and joins depend on them.
    all.sort(
        Comparator.comparing(
            it -> !(it instanceof CompiledTopology.Repartition step) || step.table().isEmpty()));
    List<String> watermarks = new ArrayList<>(List.of(TaskRow.SOURCE));

    watermarks.addAll(timed);
    boolean commutative = OrderDependencyAnalyzer.isCommutative(compatibility, nodes, all);
    boolean ordered = !commutative || !timed.isEmpty();
    Plan plan =
        new Plan(
            inputs,
            outputs.list(),
            compatibility.steps(),
            TopologyNode.text(application, nodes)
                + (ordered ? OrderDependencyAnalyzer.DESCRIPTION : "")
                + versionLine,
            TopologyNode.mermaidDiagram(nodes));
    return new CompiledTopology(
        application,
        plan,
        compileSources(),
        resendTargets,
        all,
        watermarks,
        ordered,
        commutative,
        stored -> adapt(stored, poison));
  }

  private Map<String, CompiledTopology.Source> compileSources() {
    Map<String, CompiledTopology.Source> reading = new HashMap<>();
    sources.forEach((topic, it) ->
        reading.put(
            topic,
            new CompiledTopology.Source(
                it.sink(),
                it.isTable(),
                timestampSteps.getOrDefault(topic, it.topologyNode()).equals(it.topologyNode()),
                it.isTable() || StandardFormats.hasMetadata(it.values()),
                it.isTable() || fromOldest.contains(topic),
                storeHints().preloadedTables().contains(topic),
                storeHints().tableLoads().of(topic),
                it.readAhead())));
    return reading;
  }

  private void enableChangelogs() {
    for (Object step : steps) {
      if (step instanceof CompiledTopology.TimerStep it
          && storeHints().changelogStores().contains(it.name())) {
        it.store().enableChangelog();
      }
    }
  }

  /** Returns the steps that have timers, and all steps whose watermarks they wait for. */
  private Set<String> timedSteps() {
    Set<String> timed = new LinkedHashSet<>();
    for (int i = steps.size() - 1; i >= 0; i--) {
      if (steps.get(i) instanceof CompiledTopology.TimerStep step) {
        timed.add(step.name());
        timed.addAll(step.inputs());
      } else if (steps.get(i) instanceof RepartitionStep<?> step && timed.contains(step.name())) {
        step.upstream().stream()
            .filter(it -> it.topic().isEmpty())
            .forEach(it -> timed.add(it.watermark()));
      }
    }
    return timed;
  }
}
