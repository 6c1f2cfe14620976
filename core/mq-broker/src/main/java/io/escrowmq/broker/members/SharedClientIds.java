package io.escrowmq.broker.members;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects clients of a group that share a client id, as containers with the same address and
 * process id do: two connections keep sending heartbeats with that id. Not thread-safe.
 */
final class SharedClientIds {

  private static final Logger LOG = LoggerFactory.getLogger(SharedClientIds.class);

  /**
   * A shorter overlap can come from one client that reconnects after timeouts: a busy server
   * handles its heartbeats late, and the official client can leave abandoned connections open.
   */
  private static final Duration MIN_OVERLAP = Duration.ofSeconds(30);

  private record Id(String group, String clientId) {}

  /** The times of a member's first and latest heartbeats. */
  private record HeartbeatPeriod(long firstNanos, long lastNanos) {
    boolean overlaps(HeartbeatPeriod other) {
      return Math.min(lastNanos, other.lastNanos) - Math.max(firstNanos, other.firstNanos)
          >= MIN_OVERLAP.toNanos();
    }
  }

  private final Map<Id, Map<ClientEndpoint, HeartbeatPeriod>> members = new HashMap<>();
  private final Map<String, TreeSet<String>> shared = new HashMap<>();

  void onHeartbeat(String group, ClientEndpoint member, long nowNanos) {
    Map<ClientEndpoint, HeartbeatPeriod> periods =
        members.computeIfAbsent(new Id(group, member.clientId()), _ -> HashMap.newHashMap(1));
    HeartbeatPeriod before = periods.get(member);
    var period = new HeartbeatPeriod(before == null ? nowNanos : before.firstNanos, nowNanos);
    periods.put(member, period);
    for (Map.Entry<ClientEndpoint, HeartbeatPeriod> other : periods.entrySet()) {
      if (areBothConnected(member, other.getKey()) && period.overlaps(other.getValue())) {
        report(group, member, other.getKey());
        return;
      }
    }
  }

  private static boolean areBothConnected(ClientEndpoint member, ClientEndpoint other) {
    return !member.equals(other)
        && member.connection().brokerName().equals(other.connection().brokerName())
        && member.connection().isOpen()
        && other.connection().isOpen();
  }

  /** Removes a member. Returns true if no other member has its id. */
  boolean left(String group, ClientEndpoint member) {
    Id id = new Id(group, member.clientId());
    Map<ClientEndpoint, HeartbeatPeriod> others = members.getOrDefault(id, new HashMap<>());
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

  private void report(String group, ClientEndpoint member, ClientEndpoint other) {
    if (shared.computeIfAbsent(group, _ -> new TreeSet<>()).add(member.clientId())) {
      LOG.warn(
          "two clients of group {} have the id {}, one at {} and one at {}: the group"
              + " counts them as one member, so both receive the same messages. Give each its own"
              + " instance name (setInstanceName, or -Drocketmq.client.name)",
          group,
          member.clientId(),
          member.connection().remoteAddress(),
          other.connection().remoteAddress());
    }
  }
}
