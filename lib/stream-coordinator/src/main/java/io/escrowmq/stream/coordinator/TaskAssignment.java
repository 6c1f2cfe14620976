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
 * Assigns a stream application's tasks on one broker to its instances (members). The partitions are
 * distributed evenly, as are the queues of each topic. Tasks are never revoked from a live member:
 * the member releases the tasks above its share with its next request, between two batches. The
 * assignment is in memory only; the epoch in a task's row is what fences a former owner. Not
 * thread-safe.
 */
public final class TaskAssignment {
  private final NavigableMap<String, Lease> members = new TreeMap<>();
  private final Map<TaskName, String> owners = new HashMap<>();
  private List<TaskName> tasks = List.of();
  private long revision;

  private record Lease(long untilMs, BooleanSupplier connected) {}

  /**
   * Creates an empty assignment. {@code firstRevision} must differ from all revisions that the
   * broker reported before its restart.
   */
  public TaskAssignment(long firstRevision) {
    revision = firstRevision;
  }

  /** Returns the revision, which changes whenever a member may get a different assignment. */
  public long revision() {
    return revision;
  }

  /** Increments the revision, so that all members request their tasks again. */
  public void incrementRevision() {
    revision++;
  }

  /**
   * Updates the set of tasks, and removes the members whose lease has expired or whose connection
   * has closed.
   */
  public void update(List<TaskName> now, long nowMs) {
    if (!tasks.equals(now)) {
      tasks = now;
      owners.keySet().retainAll(Set.copyOf(now));
      incrementRevision();
    }
    for (Map.Entry<String, Lease> member : List.copyOf(new TreeMap<>(members).entrySet())) {
      if (member.getValue().untilMs() < nowMs || !member.getValue().connected().getAsBoolean()) {
        leave(member.getKey());
      }
    }
  }

  /** Renews a member's lease. Does nothing for a non-member. */
  public void renewLease(String member, long untilMs, BooleanSupplier connected) {
    members.replace(member, new Lease(untilMs, connected));
  }

  public void leave(String member) {
    if (members.remove(member) != null) {
      owners.values().removeIf(member::equals);
      incrementRevision();
    }
  }

  /**
   * Adds or renews a member, and returns its tasks. The member releases any surplus, and acquires
   * free tasks up to its share.
   */
  public List<TaskName> share(String member, long untilMs, BooleanSupplier connected) {
    if (members.size() >= StreamLimits.MEMBERS && !members.containsKey(member)) {
      throw new StreamRejectedException(
          "an application may have at most " + StreamLimits.MEMBERS + " instances",
          "Stop some instances.");
    }
    if (members.put(member, new Lease(untilMs, connected)) == null) {
      incrementRevision();
    }
    Map<String, List<TaskName>> kinds = new LinkedHashMap<>();
    tasks.forEach(it -> kinds.computeIfAbsent(it.topic(), topic -> new ArrayList<>()).add(it));
    List<TaskName> mine = new ArrayList<>();
    // If a topic's tasks do not divide evenly, the extra tasks rotate across the members from topic
    // to topic, instead of always going to the first members.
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
        incrementRevision();
      }
    }
    for (TaskName task : kind) {
      if (mine.size() < due && owners.putIfAbsent(task, member) == null) {
        mine.add(task);
      }
    }
    return mine;
  }

  /** Returns the tasks, sorted. */
  public List<TaskName> tasks() {
    return tasks;
  }

  /** Returns the members, sorted. */
  public List<String> members() {
    return List.copyOf(members.keySet());
  }

  public Optional<String> ownerOf(TaskName task) {
    return Optional.ofNullable(owners.get(task));
  }
}
