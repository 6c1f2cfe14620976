package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.TaskRow;
import java.util.HashMap;
import java.util.Map;

/**
 * Makes a source task read its queue again for the stores that a new version has added. The other
 * stores do not receive a message twice. Everything is derived from the task's row and stored with
 * its next commit, so an interrupted reload continues. Immutable.
 */
final class TableReload {
  private static final String LOAD = "(load)";
  private static final String END = "(reload)";
  private static final String RECEIVED = "(received)";

  private final String home;
  private final long load;
  private final boolean rewinds;
  private final long end;

  /** For each store, the offset below which the store already has the messages. */
  private final Map<String, Long> received = new HashMap<>();

  /** {@code loads} has the number of the load that fills each store. */
  TableReload(TaskRow.Progress progress, String home, Map<String, Long> loads) {
    long begun = progress.position(TaskRow.input(LOAD, home));
    this.home = home;
    this.load = loads.values().stream().reduce(begun, Math::max);
    this.rewinds = isPending(progress, loads);
    long consumed = rewinds ? progress.position(TaskRow.SOURCE) : 0;
    this.end = Math.max(consumed, progress.position(TaskRow.input(END, home)));
    loads.forEach((store, number) ->
        received.put(
            store,
            number > begun
                ? 0
                : Math.max(consumed, progress.position(TaskRow.input(RECEIVED + store, home)))));
  }

  /** Whether a task with this progress has yet to go back to the start of its queue. */
  static boolean isPending(TaskRow.Progress progress, Map<String, Long> loads) {
    if (loads.isEmpty() || progress.position(TaskRow.SOURCE) == 0) {
      return false;
    }
    long begun =
        progress.positions().entrySet().stream()
            .filter(it -> it.getKey().startsWith(LOAD))
            .mapToLong(Map.Entry::getValue)
            .sum();
    return loads.values().stream().anyMatch(it -> it > begun);
  }

  boolean rewinds() {
    return rewinds;
  }

  /** Returns the offset below which the task reads messages for the second time. */
  long end() {
    return end;
  }

  boolean hasReceived(String store, long offset) {
    return offset < received.getOrDefault(store, 0L);
  }

  void save(Map<String, Long> positions) {
    if (load > 0) {
      positions.put(TaskRow.input(LOAD, home), load);
      positions.put(TaskRow.input(END, home), end);
      positions.keySet().removeIf(it -> it.startsWith(RECEIVED));
      received.forEach(
          (store, offset) -> positions.put(TaskRow.input(RECEIVED + store, home), offset));
    }
  }
}
