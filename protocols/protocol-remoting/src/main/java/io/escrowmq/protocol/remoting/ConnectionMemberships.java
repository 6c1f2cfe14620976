package io.escrowmq.protocol.remoting;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the group memberships that the heartbeats of one connection have registered. The broker
 * keeps them until the connection closes, so their total is subject to the same limits as a single
 * heartbeat. Not thread-safe.
 */
final class ConnectionMemberships {

  /** The maximum total text length, equal to what fits into one heartbeat. */
  private static final long MAX_CHARACTERS = 1 << 20;

  private final Map<Membership, Size> memberships = new HashMap<>();

  /** The membership of one client in one producer or consumer group. */
  record Membership(String clientId, String group, boolean consumes) {}

  /**
   * The size of a membership in the broker: the number of entries (the group and its subscriptions)
   * and their text length.
   */
  private record Size(int entries, long characters) {}

  /**
   * Registers the memberships of a heartbeat. If the total would exceed the limits, evicts the
   * client's earlier memberships that this heartbeat no longer lists.
   *
   * @param maxEntries the maximum number of groups and subscriptions
   * @return the evicted memberships, which the caller must unregister from the broker
   * @throws BrokerException if the limits would be exceeded even after eviction; nothing is changed
   */
  List<Membership> add(Heartbeat beat, int maxEntries) {
    Map<Membership, Size> current = new HashMap<>();
    beat.producerGroups()
        .forEach(group ->
            current.put(
                new Membership(beat.clientId(), group, false), new Size(1, group.length())));
    beat.consumers()
        .forEach(it -> current.put(new Membership(beat.clientId(), it.group(), true), size(it)));
    checkLimits(current.values(), maxEntries, beat.clientId());

    Map<Membership, Size> all = new HashMap<>(memberships);
    all.putAll(current);
    List<Membership> evicted = List.of();
    if (!fits(all.values(), maxEntries)) {
      evicted =
          memberships.keySet().stream()
              .filter(it -> it.clientId().equals(beat.clientId()) && !current.containsKey(it))
              .toList();
      evicted.forEach(all::remove);
      checkLimits(all.values(), maxEntries, beat.clientId());
    }
    memberships.clear();
    memberships.putAll(all);
    return evicted;
  }

  /** Removes a membership after the client has unregistered from the group. */
  void remove(Membership membership) {
    memberships.remove(membership);
  }

  private static Size size(Heartbeat.Consumer consumer) {
    long characters = consumer.group().length();
    for (Subscription it : consumer.subscriptions()) {
      characters += it.topic().length() + it.expression().length() + it.expressionType().length();
    }
    return new Size(1 + consumer.subscriptions().size(), characters);
  }

  private static long countEntries(Collection<Size> sizes) {
    return sizes.stream().mapToLong(Size::entries).sum();
  }

  private static boolean fits(Collection<Size> sizes, int maxEntries) {
    return countEntries(sizes) <= maxEntries
        && sizes.stream().mapToLong(Size::characters).sum() <= MAX_CHARACTERS;
  }

  private static void checkLimits(Collection<Size> sizes, int maxEntries, String clientId) {
    if (!fits(sizes, maxEntries)) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          ("client %s has %s groups and subscriptions on its connection, which exceeds the"
                  + " limit of %s entries or %s characters")
              .formatted(clientId, countEntries(sizes), maxEntries, MAX_CHARACTERS),
          "Spread them over several clients, or raise"
              + " escrowmq.remoting.max-subscriptions-per-client");
    }
  }
}
