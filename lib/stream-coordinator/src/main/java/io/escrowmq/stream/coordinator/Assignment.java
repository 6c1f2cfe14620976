package io.escrowmq.stream.coordinator;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Which member has which of one broker's tasks. The partitions are shared out evenly, and so are
 * the queues of each topic. Nothing is taken from a member that is alive: it gives up what it has
 * too much of when it asks next, between two cycles. It is in memory only; what keeps two owners
 * apart is the epoch in a task's row. Not thread-safe.
 */
public final class Assignment {
  private final NavigableMap<String, Lease> members = new TreeMap<>();
  private final Map<TaskName, String> owners = new HashMap<>();
  private List<TaskName> tasks = List.of();
  private long revision;

  private record Lease(long untilMs, BooleanSupplier connected) {}

  /** Begins with a revision that no earlier run of the broker has told. */
  public Assignment(long firstRevision) {
    revision = firstRevision;
  }

  /** Changes whenever a member may get another answer. */
  public long revision() {
    return revision;
  }

  /** Has all members ask again. */
  public void touch() {
    revision++;
  }

  /**
   * Says which tasks there are, and lets members go that are silent or have lost their connection.
   */
  public void update(List<TaskName> now, long nowMs) {
    if (!tasks.equals(now)) {
      tasks = now;
      owners.keySet().retainAll(Set.copyOf(now));
      touch();
    }
    for (Map.Entry<String, Lease> member : List.copyOf(new TreeMap<>(members).entrySet())) {
      if (member.getValue().untilMs() < nowMs || !member.getValue().connected().getAsBoolean()) {
        leave(member.getKey());
      }
    }
  }

  /** Renews the lease of a member; does nothing for others. */
  public void stay(String member, long untilMs, BooleanSupplier connected) {
    members.replace(member, new Lease(untilMs, connected));
  }

  public void leave(String member) {
    if (members.remove(member) != null) {
      owners.values().removeIf(member::equals);
      touch();
    }
  }

  /** Lets a member join or stay, and gives it its share as far as that is free. */
  public List<TaskName> share(String member, long untilMs, BooleanSupplier connected) {
    if (members.size() >= StreamLimits.MEMBERS && !members.containsKey(member)) {
      throw new StreamRefusal(
          "an application has at most " + StreamLimits.MEMBERS + " instances", "Stop some.");
    }
    if (members.put(member, new Lease(untilMs, connected)) == null) {
      touch();
    }
    Map<String, List<TaskName>> kinds = new LinkedHashMap<>();
    tasks.forEach(it -> kinds.computeIfAbsent(it.topic(), topic -> new ArrayList<>()).add(it));
    List<TaskName> mine = new ArrayList<>();
    // What does not divide goes to the next members in turn, not to the first ones each time.
    int place = members.headMap(member).size();
    for (List<TaskName> kind : kinds.values()) {
      int rest = kind.size() % members.size();
      mine.addAll(share(member, kind, kind.size() / members.size() + (place < rest ? 1 : 0)));
      place = Math.floorMod(place - rest, members.size());
    }
    return mine;
  }

  private List<TaskName> share(String member, List<TaskName> kind, int due) {
    List<TaskName> mine = new ArrayList<>();
    for (TaskName task : kind) {
      if (member.equals(owners.get(task)) && mine.size() < due) {
        mine.add(task);
      } else if (owners.remove(task, member)) {
        touch();
      }
    }
    for (TaskName task : kind) {
      if (mine.size() < due && owners.putIfAbsent(task, member) == null) {
        mine.add(task);
      }
    }
    return mine;
  }

  /** Sorted. */
  public List<TaskName> tasks() {
    return tasks;
  }

  /** Sorted. */
  public List<String> members() {
    return List.copyOf(members.keySet());
  }

  public Optional<String> ownerOf(TaskName task) {
    return Optional.ofNullable(owners.get(task));
  }
}
