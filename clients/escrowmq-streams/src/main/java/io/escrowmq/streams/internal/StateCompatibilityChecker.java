package io.escrowmq.streams.internal;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks whether a topology can continue with the state that an earlier version stored. Each named
 * step has a state signature, a text that describes how its state is interpreted. A broker only
 * checks that steps with equal names have equal signatures; the further rules are in this class.
 */
public final class StateCompatibilityChecker {
  private static final Pattern GRACE =
      Pattern.compile(", grace (PT[0-9.HMS]+)(?: and (PT[0-9.HMS]+))?");
  private static final Pattern STREAM_JOIN =
      Pattern.compile("(left |outer )?join (within|between) .*");

  private final String application;
  private final Map<String, Plan.Step> steps = new LinkedHashMap<>();
  private final Map<String, Consumer<List<Long>>> graceListeners = new LinkedHashMap<>();
  private final Map<String, List<String>> sourceTables = new LinkedHashMap<>();
  private final Set<String> unnamedJoins = new HashSet<>();
  private final Map<String, String> signatures = new LinkedHashMap<>();

  private final StoreHints hints = new StoreHints();

  public StateCompatibilityChecker(String application) {
    this.application = application;
  }

  /** Registers a step. Its name must be unique. */
  public void add(Plan.Step step) {
    if (steps.putIfAbsent(step.name(), withSignature(step)) != null) {
      throw new IllegalArgumentException(
          "topology %s has two steps or stores with the name %s"
              .formatted(application, step.name()));
    }
  }

  /**
   * Appends a text from the application to the state signature of a store. The store itself may be
   * registered after this call.
   */
  public void addSignature(String store, String signature) {
    if (signatures.putIfAbsent(store, requireNonNull(signature, "signature")) != null) {
      throw new IllegalArgumentException("store " + store + " already has a state signature");
    }
    steps.computeIfPresent(store, (name, step) -> withSignature(step));
  }

  private Plan.Step withSignature(Plan.Step step) {
    String signature = signatures.get(step.name());
    return signature == null
        ? step
        : new Plan.Step(step.name(), step.meaning() + "; " + signature, step.handsOver());
  }

  public void requireSignaturesHaveStores() {
    for (String store : signatures.keySet()) {
      if (!steps.containsKey(store)) {
        throw new IllegalArgumentException(
            "topology %s has a state signature for %s, but no store of that name"
                .formatted(application, store));
      }
    }
  }

  public StoreHints hints() {
    return hints;
  }

  public List<Plan.Step> steps() {
    return Stream.concat(steps.values().stream(), hints.tableLoads().step().stream()).toList();
  }

  /**
   * Allows the grace periods of a store to change. The store keeps its original state signature,
   * because its stored timers were computed with the original grace periods.
   *
   * @param listener receives the original grace periods in milliseconds, before any task runs, if
   *     they differ from the configured ones
   */
  public void allowOtherGrace(String store, Consumer<List<Long>> listener) {
    graceListeners.put(store, listener);
  }

  /** Records that a store is correct only if it has seen every change of the given tables. */
  public void derivesFrom(String store, List<String> tables) {
    sourceTables.put(store, tables);
  }

  /**
   * Records a stream-stream join whose store name was generated from its inputs, so that {@code
   * adopt} can detect an accidental change of that name.
   */
  public void unnamedJoin(String store) {
    unnamedJoins.add(store);
  }

  /**
   * Checks the topology against the steps that brokers have stored. A store whose grace period has
   * changed gets its stored signature back, and its listener is called.
   *
   * @throws StreamRejectedException if a new store would lack the existing rows of a table, or a
   *     renamed join would lose its buffered events
   */
  public void adopt(Optional<Open.StoredSteps> application) {
    Open.StoredSteps stored = application.orElse(Open.StoredSteps.NONE);
    Map<String, Plan.Step> known = byName(stored);
    unnamedJoins.stream()
        .filter(it -> !known.containsKey(it))
        .forEach(it -> requireNoJoinIsReplaced(it, stored.current()));
    sourceTables.forEach((store, tables) -> {
      Optional<String> filled = tables.stream().filter(known::containsKey).findFirst();
      if (!known.containsKey(store) && filled.isPresent()) {
        throw new StreamRejectedException(
            ("the new store %s of application %s is computed from the existing table %s, and would"
                    + " lack the rows that this table already has")
                .formatted(store, application, filled.get()),
            "Compute the store in an application with another name, or reset this application:"
                + " ./mq streams reset "
                + application);
      }
    });
    hints.tableLoads().adopt(stored.current(), application.isEmpty());
    graceListeners.forEach((store, listener) -> {
      Plan.Step first = known.get(store);
      if (first != null && !steps.containsValue(first) && isCompatible(first)) {
        steps.put(store, first);
        listener.accept(gracesMs(first));
      }
    });
    // Tasks may be running from here on, so the grace periods must stay as they are.
    graceListeners.clear();
  }

  private static Map<String, Plan.Step> byName(Open.StoredSteps stored) {
    Map<String, Plan.Step> known = new LinkedHashMap<>();
    Stream.concat(stored.current().stream(), stored.retired().stream())
        .forEach(it -> known.put(it.name(), it));
    return known;
  }

  private void requireNoJoinIsReplaced(String added, List<Plan.Step> current) {
    for (Plan.Step before : current) {
      if (!steps.containsKey(before.name()) && STREAM_JOIN.matcher(before.meaning()).matches()) {
        throw new StreamRejectedException(
            ("the join %s of application %s would replace the join %s ('%s'), and would lose the"
                    + " events that wait there for a match")
                .formatted(added, application, before.name(), before.meaning()),
            "Keep the kind of the join and the names of both keyBy steps. To start with an empty"
                + " join, pass a store name as the join's first argument.");
      }
    }
  }

  /**
   * Rejects a query of a store that the running application does not have, or has with another
   * state signature than the reader's topology.
   */
  public void requireReadable(String store, Open.StoredSteps stored) {
    Plan.Step found =
        stored.current().stream().filter(it -> it.name().equals(store)).findFirst().orElse(null);
    // A broker of the first release reports no steps, so an empty list skips the check.
    if (!stored.current().isEmpty() && (found == null || !isCompatible(found))) {
      throw new StreamRejectedException(
          "application %s runs a topology in which %s is %s"
              .formatted(
                  application, store, found == null ? "missing" : "'" + found.meaning() + "'"),
          "Give the reader the topology that the application's instances run.");
    }
  }

  private boolean isCompatible(Plan.Step stored) {
    Plan.Step own = steps.get(stored.name());
    return own != null
        && GRACE
            .matcher(own.meaning())
            .replaceFirst("")
            .equals(GRACE.matcher(stored.meaning()).replaceFirst(""));
  }

  private static List<Long> gracesMs(Plan.Step step) {
    List<Long> graces = new ArrayList<>();
    Matcher found = GRACE.matcher(step.meaning());
    for (int group = 1; found.find(0) && group <= 2 && found.group(group) != null; group++) {
      graces.add(Duration.parse(found.group(group)).toMillis());
    }
    return graces;
  }
}
