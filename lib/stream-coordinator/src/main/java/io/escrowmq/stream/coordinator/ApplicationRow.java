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
 * An application, as each of its brokers keeps it.
 *
 * @param plan of the instance that started last
 * @param retired steps of earlier plans, whose state is still there
 * @param formerInputs topics that earlier plans read: state may have been made of them
 * @param resetting true from the beginning of a reset on
 */
public record ApplicationRow(
    String name,
    Layout layout,
    Plan plan,
    List<Plan.Step> retired,
    List<String> formerInputs,
    boolean resetting) {
  private static final int VERSION = 1;
  private static final int MOST_BYTES = 256 << 10;

  /** No client can send to a topic whose name has it, nor create one. */
  private static final String SEPARATOR = ":";

  /**
   * What is to be stored when an instance starts.
   *
   * @param stored what was there; it stays as it is if it has another layout
   * @throws StreamRefusal if the plan cannot go on with what is stored
   */
  public static ApplicationRow opened(
      String name, Optional<ApplicationRow> stored, Open.Definition wanted) {
    check(name, wanted);
    ApplicationRow row =
        stored
            .map(it -> it.following(wanted))
            .orElseGet(() ->
                new ApplicationRow(
                    name, wanted.layout(), wanted.plan(), List.of(), List.of(), false));
    if (row.bytes().length > MOST_BYTES) {
      throw new StreamRefusal(
          "the topology of " + name + " takes more than 256 KiB to describe", "Split it.");
    }
    return row;
  }

  private static void check(String name, Open.Definition wanted) {
    Plan plan = wanted.plan();
    boolean named =
        Stream.concat(Stream.of(name), plan.steps().stream().map(Plan.Step::name))
            .allMatch(Plan.NAME.asMatchPredicate());
    if (!named
        || !wanted.layout().id().matches("[0-9a-f]{8}")
        || wanted.layout().homes().isEmpty()) {
      throw new StreamRefusal(
          "the application or one of its steps has an impossible name or layout",
          "Use 1 to 48 letters, digits, - and _.");
    }
    int most = Math.max(plan.steps().size(), Math.max(plan.inputs().size(), plan.outputs().size()));
    if (most > Plan.MOST) {
      throw new StreamRefusal(
          "a topology has at most " + Plan.MOST + " inputs, outputs and named steps", "Split it.");
    }
  }

  private ApplicationRow following(Open.Definition wanted) {
    requireUsable();
    if (!wanted.layout().id().equals(layout.id())) {
      return this;
    }
    Plan next = wanted.plan();
    if (next.inputs().stream().noneMatch(it -> !it.startsWith("%") && plan.inputs().contains(it))) {
      throw new StreamRefusal(
          "application %s reads %s, and this topology reads none of them: it may be another one"
              .formatted(name, plan.inputs()),
          "Give it a name of its own, or forget the former one: ./mq streams reset " + name);
    }
    Map<String, Plan.Step> former = new LinkedHashMap<>();
    everyStep().forEach(step -> former.put(step.name(), step));
    for (Plan.Step step : next.steps()) {
      Plan.Step before = former.remove(step.name());
      if (before != null && !before.equals(step)) {
        throw new StreamRefusal(
            "step %s of application %s has the state of '%s', and this topology makes it '%s'"
                .formatted(step.name(), name, before.meaning(), step.meaning()),
            "Give the step a new name, which begins empty, or begin anew: ./mq streams reset "
                + name);
      }
    }
    Layout known = wanted.layout().complete() ? layout.completed() : layout;
    List<String> dropped = everyInput().stream().filter(it -> !next.inputs().contains(it)).toList();
    return new ApplicationRow(name, known, next, List.copyOf(former.values()), dropped, false);
  }

  /** Refuses an application that is half forgotten. */
  public void requireUsable() {
    if (resetting) {
      throw new StreamRefusal(
          "a reset of application " + name + " has begun and not ended",
          "Wait for it, or repeat it: ./mq streams reset " + name);
    }
  }

  public ApplicationRow beingReset() {
    return new ApplicationRow(name, layout, plan, retired, formerInputs, true);
  }

  /** All topics that its state may have been made of. */
  public List<String> everyInput() {
    return Stream.concat(plan.inputs().stream(), formerInputs.stream()).toList();
  }

  /** Those of the plan, and the retired ones. */
  public List<Plan.Step> everyStep() {
    return Stream.concat(plan.steps().stream(), retired.stream()).toList();
  }

  /**
   * The tasks of a broker, sorted.
   *
   * @param queues how many a topic has there; 0 if it is missing
   */
  public List<TaskName> tasks(String broker, ToIntFunction<String> queues) {
    List<TaskName> tasks = new ArrayList<>();
    for (String topic : plan.inputs()) {
      IntStream.range(0, queues.applyAsInt(topic))
          .forEach(it -> tasks.add(new TaskName(topic, it)));
    }
    if (tasks.size() > StreamLimits.SOURCE_TASKS) {
      throw new StreamRefusal(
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

  /** The queues with the events that a step hands over, one for each partition. */
  public String handOverTopic(String step) {
    return String.join(SEPARATOR, name, step, layout.id());
  }

  /** As it is stored. */
  public byte[] bytes() {
    ByteWriter out = new ByteWriter(1024).number(VERSION).text(name);
    layout.write(out);
    plan.write(out);
    return out.list(retired, Plan.Step::write).texts(formerInputs).flag(resetting).toArray();
  }

  /** As it was stored. */
  public static ApplicationRow of(byte[] bytes) {
    ByteReader in = new ByteReader(bytes).version(VERSION);
    return new ApplicationRow(
        in.text(), Layout.read(in), Plan.read(in), in.list(Plan.Step::read), in.texts(), in.flag());
  }
}
