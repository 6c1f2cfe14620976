package io.escrowmq.broker.members;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds clients of a group that have the same id, as containers have with one address and one
 * process id. A client that lost its connection and came back by another looks the same at first;
 * but then the old connection says nothing more. Not thread-safe.
 */
final class SharedClientIds {

  private static final Logger LOG = LoggerFactory.getLogger(SharedClientIds.class);

  private record Id(String group, String clientId) {}

  /** In the order in which they came. */
  private final Map<Id, List<Membership>> members = new HashMap<>();

  private final Map<String, TreeSet<String>> shared = new HashMap<>();

  void joined(String group, Membership member) {
    members.computeIfAbsent(new Id(group, member.clientId()), _ -> new ArrayList<>(1)).add(member);
  }

  void renewed(String group, Membership member) {
    for (Membership newest :
        members.getOrDefault(new Id(group, member.clientId()), List.of()).reversed()) {
      if (newest.equals(member)) {
        return;
      }
      boolean sameDoor = newest.connection().brokerName().equals(member.connection().brokerName());
      if (sameDoor && newest.connection().isOpen()) {
        report(group, member, newest);
        return;
      }
    }
  }

  /** A member left; returns true if no other has its id. */
  boolean left(String group, Membership member) {
    Id id = new Id(group, member.clientId());
    List<Membership> others = members.getOrDefault(id, new ArrayList<>());
    others.remove(member);
    if (others.isEmpty()) {
      members.remove(id);
    }
    TreeSet<String> ids = shared.get(group);
    if (others.size() < 2 && ids != null && ids.remove(member.clientId()) && ids.isEmpty()) {
      shared.remove(group);
    }
    return others.isEmpty();
  }

  /** The ids that several live clients of the group have, in name order. */
  List<String> of(String group) {
    return List.copyOf(shared.getOrDefault(group, new TreeSet<>()));
  }

  long count() {
    return shared.values().stream().mapToLong(TreeSet::size).sum();
  }

  private void report(String group, Membership member, Membership newest) {
    if (shared.computeIfAbsent(group, _ -> new TreeSet<>()).add(member.clientId())) {
      LOG.warn(
          "two clients of group {} have the id {}, one at {} and one at {}: each takes itself for"
              + " the only one and gets all messages of both. Give each its own instance name"
              + " (setInstanceName, or -Drocketmq.client.name)",
          group,
          member.clientId(),
          member.connection().remoteAddress(),
          newest.connection().remoteAddress());
    }
  }
}
