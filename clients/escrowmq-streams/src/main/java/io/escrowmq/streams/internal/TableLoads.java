package io.escrowmq.streams.internal;

import io.escrowmq.stream.coordinator.Plan;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which stores need the messages of a table that the application has already consumed. A
 * version that adds such a store begins a new <em>load</em>, in which the table's tasks read their
 * queues again. The loads are numbered and recorded as a step of the plan, so all instances agree
 * on them. Not thread-safe.
 */
public final class TableLoads {
  private static final String STEP_PREFIX = "table-load-";
  private static final String SIGNATURE_PREFIX = "table loads ";

  private final Map<String, TableStore> stores = new TreeMap<>();
  private final Map<String, Load> loads = new TreeMap<>();
  private Plan.@Nullable Step step;

  private record TableStore(String topic, int revision) {}

  private record Load(long number, int revision) {
    static final Load FIRST = new Load(0, 0);
  }

  /**
   * Declares that a store needs all messages of a topic.
   *
   * @param revision a store whose revision changes is loaded again; 0 at first
   */
  public void add(String store, String topic, int revision) {
    stores.put(store, new TableStore(topic, revision));
  }

  /** Continues the loads of the plan that the brokers have. A stateless plan has no steps. */
  void adopt(List<Plan.Step> current, boolean isFirstStart) {
    Plan.Step stored =
        current.stream()
            .filter(it -> it.meaning().startsWith(SIGNATURE_PREFIX))
            .findFirst()
            .orElse(null);
    step = stored;
    loads.clear();
    if (stored != null) {
      for (String entry : stored.meaning().substring(SIGNATURE_PREFIX.length()).split(" ", -1)) {
        String[] parts = entry.split(":", -1);
        loads.put(parts[0], new Load(Long.parseLong(parts[1]), Integer.parseInt(parts[2])));
      }
    }
    long next = loads.values().stream().mapToLong(Load::number).max().orElse(0) + 1;
    loads.keySet().retainAll(stores.keySet());
    stores.forEach((name, store) -> {
      boolean added = !isFirstStart && current.stream().noneMatch(it -> it.name().equals(name));
      if (added || store.revision() != loads.getOrDefault(name, Load.FIRST).revision()) {
        loads.put(name, new Load(next, store.revision()));
        step = new Plan.Step(STEP_PREFIX + next, signature(), false);
      }
    });
  }

  private String signature() {
    return loads.entrySet().stream()
        .map(it -> it.getKey() + ":" + it.getValue().number() + ":" + it.getValue().revision())
        .collect(Collectors.joining(" ", SIGNATURE_PREFIX, ""));
  }

  /** Returns the step that records the loads; empty if no table was ever read again. */
  Optional<Plan.Step> step() {
    return Optional.ofNullable(step);
  }

  /** Returns the number of the load that fills each store of a topic; 0 for the first read. */
  public Map<String, Long> of(String topic) {
    return stores.entrySet().stream()
        .filter(it -> it.getValue().topic().equals(topic))
        .collect(
            Collectors.toMap(
                Map.Entry::getKey, it -> loads.getOrDefault(it.getKey(), Load.FIRST).number()));
  }
}
