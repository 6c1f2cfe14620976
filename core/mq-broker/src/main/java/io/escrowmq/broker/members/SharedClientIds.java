package io.escrowmq.broker.members;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects clients of a group that share a client id, as containers with the same address and
 * process id do. A client that reconnected on a new connection looks the same at first, but its old
 * connection sends no further heartbeats. Not thread-safe.
 */
final class SharedClientIds {

  private static final Logger LOG = LoggerFactory.getLogger(SharedClientIds.class);

  private record Id(String group, String clientId) {}

  /** The members with each id, in join order. */
  private final Map<Id, List<ClientEndpoint>> members = new HashMap<>();

  private final Map<String, TreeSet<String>> shared = new HashMap<>();

  void joined(String group, ClientEndpoint member) {
    members.computeIfAbsent(new Id(group, member.clientId()), _ -> new ArrayList<>(1)).add(member);
  }

  void renewed(String group, ClientEndpoint member) {
    for (ClientEndpoint newest :
        members.getOrDefault(new Id(group, member.clientId()), List.of()).reversed()) {
      if (newest.equals(member)) {
        return;
      }
      boolean sameBroker =
          newest.connection().brokerName().equals(member.connection().brokerName());
      if (sameBroker && newest.connection().isOpen()) {
        report(group, member, newest);
        return;
      }
    }
  }

  /** Removes a member. Returns true if no other member has its id. */
  boolean left(String group, ClientEndpoint member) {
    Id id = new Id(group, member.clientId());
    List<ClientEndpoint> others = members.getOrDefault(id, new ArrayList<>());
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

  /** Returns the ids that several live clients of the group share, sorted. */
  List<String> of(String group) {
    return List.copyOf(shared.getOrDefault(group, new TreeSet<>()));
  }

  long count() {
    return shared.values().stream().mapToLong(TreeSet::size).sum();
  }

  private void report(String group, ClientEndpoint member, ClientEndpoint newest) {
    if (shared.computeIfAbsent(group, _ -> new TreeSet<>()).add(member.clientId())) {
      LOG.warn(
          "two clients of group {} have the id {}, one at {} and one at {}: the group"
              + " counts them as one member, so both receive the same messages. Give each its own"
              + " instance name (setInstanceName, or -Drocketmq.client.name)",
          group,
          member.clientId(),
          member.connection().remoteAddress(),
          newest.connection().remoteAddress());
    }
  }
}
