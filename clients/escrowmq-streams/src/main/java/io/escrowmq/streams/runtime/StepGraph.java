package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The dependencies between the repartition steps and the timers of an ordered topology. Repartition
 * steps are identified by their index. Immutable.
 */
final class StepGraph {
  final List<CompiledTopology.Repartition> steps;
  final List<Timers> timers = new ArrayList<>();

  /**
   * For each step, the indexes of the other steps with which it shares a store, unless both only
   * read the store. The events of such steps must be processed in one common order.
   */
  final int[][] conflicts;

  /** For each step, the steps that send to it. */
  final int[][] senders;

  private final Map<String, Integer> indexes = new HashMap<>();
  private final Map<String, Timers> timersByName = new HashMap<>();
  private final List<List<Timers>> groups = new ArrayList<>();
  private final List<List<Timers>> timersOfStep = new ArrayList<>();
  private final List<List<Timers>> sendingTimers = new ArrayList<>();
  private final List<List<String>> joinedTopics = new ArrayList<>();

  /**
   * The step that fires the timers of one store, with its position in the topology.
   *
   * @param index the index among all timer steps
   * @param stepsBefore the number of repartition steps that precede this step; at equal arrival
   *     times, their events are processed before these timers
   * @param watermark the index of the store's watermark in a task
   * @param users the indexes of the repartition steps that use a store of this timer step's
   *     {@linkplain #groupOf group}
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Timers(
      CompiledTopology.TimerStep step, int index, int stepsBefore, int watermark, int[] users) {
    boolean hasResults() {
      return step.delayMs() != CompiledTopology.TimerStep.NO_RESULTS;
    }
  }

  StepGraph(CompiledTopology topology) {
    this.steps = topology.repartitions();
    for (CompiledTopology.Step step : topology.steps()) {
      if (step instanceof CompiledTopology.TimerStep timerStep) {
        addTimers(timerStep, topology);
      } else {
        indexes.put(step.name(), indexes.size());
      }
    }
    for (Timers own : timers) {
      Set<StateStore> shared = sharedStores(own.step(), topology);
      groups.add(timers.stream().filter(it -> shared.contains(it.step().store())).toList());
    }
    conflicts = new int[steps.size()][];
    senders = new int[steps.size()][];
    IntStream.range(0, steps.size()).forEach(this::addStep);
  }

  private void addTimers(CompiledTopology.TimerStep step, CompiledTopology topology) {
    Set<StateStore> shared = sharedStores(step, topology);
    int[] users =
        IntStream.range(0, steps.size())
            .filter(it -> !Collections.disjoint(steps.get(it).stores(), shared))
            .toArray();
    int watermark = topology.watermarks().indexOf(step.name());
    timers.add(new Timers(step, timers.size(), indexes.size(), watermark, users));
    timersByName.put(step.name(), timers.get(timers.size() - 1));
  }

  /**
   * Returns the stores that a timer step accesses, together with the stores of all timer steps that
   * are connected to it through a shared store, directly or indirectly.
   */
  private static Set<StateStore> sharedStores(
      CompiledTopology.TimerStep step, CompiledTopology topology) {
    Set<StateStore> shared = new HashSet<>(storesOf(step));
    boolean grown = true;
    while (grown) {
      grown = false;
      for (CompiledTopology.TimerStep other : topology.timerSteps()) {
        grown |= !Collections.disjoint(shared, storesOf(other)) && shared.addAll(storesOf(other));
      }
    }
    return shared;
  }

  private static List<StateStore> storesOf(CompiledTopology.TimerStep step) {
    return Stream.concat(Stream.of(step.store()), step.otherStores().stream()).toList();
  }

  private void addStep(int index) {
    CompiledTopology.Repartition step = steps.get(index);
    List<Timers> own = timers.stream().filter(it -> isUser(it, index)).toList();
    timersOfStep.add(own);
    conflicts[index] =
        IntStream.range(0, steps.size())
            .filter(other -> other != index)
            .filter(other ->
                conflict(step, steps.get(other)) || own.stream().anyMatch(it -> isUser(it, other)))
            .toArray();
    senders[index] = senderNames(step).flatMapToInt(this::stepsOf).toArray();
    sendingTimers.add(senderNames(step).flatMap(it -> timersNamed(it).stream()).toList());
    joinedTopics.add(
        step.tables().stream()
            .map(it -> steps.get(indexOf(it)).table())
            .filter(it -> !it.isEmpty())
            .toList());
  }

  private static boolean isUser(Timers timers, int step) {
    return Arrays.binarySearch(timers.users(), step) >= 0;
  }

  int indexOf(String step) {
    return requireNonNull(indexes.get(step));
  }

  /**
   * Returns the index of the repartition step with the given name. If the name is that of a store
   * with timers, returns the indexes of the steps that feed the store.
   */
  IntStream stepsOf(String name) {
    Timers named = timersByName.get(name);
    return named == null
        ? IntStream.of(indexOf(name))
        : named.step().inputs().stream().mapToInt(this::indexOf);
  }

  /**
   * Returns a list with the timer step of the named store. The list is empty if there is no such
   * store, or if its timers emit no results.
   */
  List<Timers> timersNamed(String name) {
    Timers named = timersByName.get(name);
    return named == null || !named.hasResults() ? List.of() : List.of(named);
  }

  /**
   * Returns the given timer step and all timer steps that share a store with it, directly or
   * indirectly, in topology order.
   */
  List<Timers> groupOf(Timers own) {
    return groups.get(own.index());
  }

  /** Returns the timer steps that share state with a repartition step. */
  List<Timers> timersOf(int step) {
    return timersOfStep.get(step);
  }

  /** Returns the timer steps whose results are sent to a repartition step. */
  List<Timers> sendingTimers(int step) {
    return sendingTimers.get(step);
  }

  /** Returns the topics of the tables with which a step joins. */
  List<String> joinedTopics(int step) {
    return joinedTopics.get(step);
  }

  /** Returns the names of the steps and stores that send to another step. */
  List<String> senderNames() {
    return steps.stream().flatMap(StepGraph::senderNames).distinct().toList();
  }

  private static Stream<String> senderNames(CompiledTopology.Repartition step) {
    return step.upstream().stream()
        .filter(it -> it.topic().isEmpty())
        .map(CompiledTopology.Upstream::watermark);
  }

  private boolean conflict(CompiledTopology.Repartition one, CompiledTopology.Repartition other) {
    return one.stores().stream()
        .anyMatch(store ->
            other.stores().contains(store) && !(onlyReads(one, store) && onlyReads(other, store)));
  }

  private boolean onlyReads(CompiledTopology.Repartition step, StateStore store) {
    return step.tables().stream().anyMatch(it -> steps.get(indexOf(it)).stores().contains(store));
  }
}
