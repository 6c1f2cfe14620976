package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The stored definition of a stream application. Each broker that the application uses has a copy.
 *
 * @param plan the plan of the instance that started last
 * @param retired the steps that only earlier plans had, and whose state is still stored
 * @param formerInputs the topics that earlier plans read, from which state may have been derived
 * @param resetting true once a reset has begun
 */
public record ApplicationRow(
    String name,
    Layout layout,
    Plan plan,
    List<Plan.Step> retired,
    List<String> formerInputs,
    boolean resetting) {
  private static final int VERSION = 1;
  private static final int MAX_BYTES = 256 << 10;

  /**
   * Separates the parts of a repartition topic's name. Clients cannot create or send to a topic
   * whose name contains this character.
   */
  private static final String SEPARATOR = ":";

  /**
   * Returns the row to store when an instance starts.
   *
   * @param stored the existing row, which is returned unchanged if it has a different layout
   * @throws StreamRejectedException if the plan is incompatible with the stored row
   */
  public static ApplicationRow opened(
      String name, Optional<ApplicationRow> stored, Open.Definition definition) {
    check(name, definition);
    ApplicationRow row =
        stored
            .map(it -> it.updatedWith(definition))
            .orElseGet(() ->
                new ApplicationRow(
                    name, definition.layout(), definition.plan(), List.of(), List.of(), false));
    if (row.bytes().length > MAX_BYTES) {
      throw new StreamRejectedException(
          "the topology of " + name + " has a description larger than 256 KiB",
          "Split the topology.");
    }
    return row;
  }

  private static void check(String name, Open.Definition definition) {
    Plan plan = definition.plan();
    boolean named =
        Stream.concat(Stream.of(name), plan.steps().stream().map(Plan.Step::name))
            .allMatch(Plan.NAME.asMatchPredicate());
    if (!named
        || !definition.layout().id().matches("[0-9a-f]{8}")
        || definition.layout().homes().isEmpty()) {
      throw new StreamRejectedException(
          "the application or one of its steps has an invalid name or layout",
          "Use 1 to 48 letters, digits, - and _.");
    }
    int largestCount =
        Math.max(plan.steps().size(), Math.max(plan.inputs().size(), plan.outputs().size()));
    if (largestCount > Plan.MAX_ELEMENTS) {
      throw new StreamRejectedException(
          "a topology may have at most "
              + Plan.MAX_ELEMENTS
              + " each of inputs, outputs and named steps",
          "Split the topology.");
    }
  }

  private ApplicationRow updatedWith(Open.Definition definition) {
    requireUsable();
    if (!definition.layout().id().equals(layout.id())) {
      return this;
    }
    Plan next = definition.plan();
    if (next.inputs().stream().noneMatch(it -> !it.startsWith("%") && plan.inputs().contains(it))) {
      throw new StreamRejectedException(
          ("application %s reads %s, and this topology reads none of them: it may be a"
                  + " different application")
              .formatted(name, plan.inputs()),
          "Give this application its own name, or reset the former one: ./mq streams reset "
              + name);
    }
    Map<String, Plan.Step> former = new LinkedHashMap<>();
    everyStep().forEach(step -> former.put(step.name(), step));
    for (Plan.Step step : next.steps()) {
      Plan.Step before = former.remove(step.name());
      if (before != null && !before.equals(step)) {
        throw new StreamRejectedException(
            ("step %s of application %s has stored state for '%s', but this topology defines"
                    + " the step as '%s'")
                .formatted(step.name(), name, before.meaning(), step.meaning()),
            "Give the step a new name, so that it starts with empty state, or reset the"
                + " application: ./mq streams reset "
                + name);
      }
    }
    Layout known = definition.layout().complete() ? layout.completed() : layout;
    List<String> dropped = everyInput().stream().filter(it -> !next.inputs().contains(it)).toList();
    if (definition.deletesRemovedState()) {
      former.replaceAll((store, step) -> StoreDeletion.marked(step));
    }
    return new ApplicationRow(name, known, next, List.copyOf(former.values()), dropped, false);
  }

  /** Rejects an application whose reset has not finished. */
  public void requireUsable() {
    if (resetting) {
      throw new StreamRejectedException(
          "a reset of application " + name + " has begun and not finished",
          "Wait for the reset to finish, or repeat it: ./mq streams reset " + name);
    }
  }

  public ApplicationRow beingReset() {
    return new ApplicationRow(name, layout, plan, retired, formerInputs, true);
  }

  /** Returns all topics from which the application's state may have been derived. */
  public List<String> everyInput() {
    return Stream.concat(plan.inputs().stream(), formerInputs.stream()).toList();
  }

  /** Returns the steps of the plan and the retired steps. */
  public List<Plan.Step> everyStep() {
    return Stream.concat(plan.steps().stream(), retired.stream()).toList();
  }

  /**
   * Returns the application's tasks on a broker, sorted: one per input queue, and one per key
   * partition that the broker hosts.
   *
   * @param queues returns a topic's number of queues on that broker, or 0 if the topic does not
   *     exist
   */
  public List<TaskName> tasks(String broker, ToIntFunction<String> queues) {
    List<TaskName> tasks = new ArrayList<>();
    for (String topic : plan.inputs()) {
      IntStream.range(0, queues.applyAsInt(topic))
          .forEach(it -> tasks.add(new TaskName(topic, it)));
    }
    if (tasks.size() > StreamLimits.SOURCE_TASKS) {
      throw new StreamRejectedException(
          "the inputs of application %s have %s queues on this broker, and the limit is %s"
              .formatted(name, tasks.size(), StreamLimits.SOURCE_TASKS),
          "Read fewer topics in one application.");
    }
    if (!plan.handOvers().isEmpty()) {
      IntStream.range(0, layout.partitions())
          .filter(it -> layout.homeOf(it).equals(broker))
          .forEach(it -> tasks.add(TaskName.partition(it)));
    }
    Collections.sort(tasks);
    return tasks;
  }

  /**
   * Returns the internal topic for a step's repartitioned events, which has one queue per
   * partition.
   */
  public String handOverTopic(String step) {
    return String.join(SEPARATOR, name, step, layout.id());
  }

  /** Serializes the row for storage. */
  public byte[] bytes() {
    ByteWriter out = new ByteWriter(1024).number(VERSION).text(name);
    layout.write(out);
    plan.write(out);
    return out.list(retired, Plan.Step::write).texts(formerInputs).flag(resetting).toArray();
  }

  /** Deserializes a stored row. */
  public static ApplicationRow of(byte[] bytes) {
    ByteReader in = new ByteReader(bytes).version(VERSION);
    return new ApplicationRow(
        in.text(), Layout.read(in), Plan.read(in), in.list(Plan.Step::read), in.texts(), in.flag());
  }
}
