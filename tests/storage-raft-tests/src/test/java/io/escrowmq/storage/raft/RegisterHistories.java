package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.storage.raft.Linearizability.Call;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects the operations of all {@link RegisterLoad}s on each register, and checks
 * linearizability. Thread-safe.
 */
final class RegisterHistories {

  private final Map<String, List<Call>> histories = new TreeMap<>();

  /** Changes without an answer so far, by their ids. */
  private final Map<String, Change> open = new HashMap<>();

  private record Change(String register, long began, String state, String next) {}

  /** Parses one output line of a member, and returns false if the line is not about a register. */
  synchronized boolean add(String line) {
    String[] words = line.split(" ", -1);
    switch (words[0]) {
      case RegisterLoad.READ ->
          add(words[1], Call.read(Long.parseLong(words[2]), Long.parseLong(words[3]), words[4]));
      case RegisterLoad.BEGINS ->
          open.put(words[1], new Change(words[2], Long.parseLong(words[3]), words[4], words[5]));
      case RegisterLoad.ENDS -> end(open.remove(words[1]), Long.parseLong(words[2]), words[3]);
      default -> {
        return false;
      }
    }
    return true;
  }

  private void end(Change change, long ended, String result) {
    long began = change.began();
    switch (result) {
      case RegisterLoad.NEVER -> {
        // No read may ever return the state that this change wanted to write.
      }
      case RegisterLoad.DONE ->
          add(change.register(), Call.change(began, ended, change.state(), change.next()));
      case RegisterLoad.REFUSED ->
          add(change.register(), Call.refusal(began, ended, change.state()));
      default -> add(change.register(), Call.read(began, ended, result));
    }
  }

  private void add(String register, Call call) {
    histories.computeIfAbsent(register, _ -> new ArrayList<>()).add(call);
  }

  /** Checks that each register behaved like a single register without replicas. */
  synchronized void check() {
    open.values()
        .forEach(change ->
            add(
                change.register(),
                Call.change(change.began(), Call.UNKNOWN, change.state(), change.next())));
    histories.forEach((register, calls) ->
        assertThat(Linearizability.isGiven(RegisterLoad.NOTHING, calls))
            .as("%s is linearizable: %s", register, calls)
            .isTrue());
    System.out.printf(
        "%d registers (%d of them rows) with %d calls are linearizable, %d calls without answer%n",
        histories.size(),
        histories.keySet().stream().filter(name -> name.startsWith(RegisterLoad.ROW)).count(),
        histories.values().stream().mapToLong(List::size).sum(),
        open.size());
  }
}
