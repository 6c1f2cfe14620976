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
 * Tracks the group memberships that the heartbeats of one connection have registered. The broker keeps them until the connection closes, so their total is subject to the same limits as a single heartbeat. Not thread-safe.
 */
final class Announced {

  /**
   * The maximum total text length, equal to what fits into one heartbeat.
   */
  private static final long MOST_CHARACTERS = 1 << 20;

  private final Map<Membership, Size> memberships = new HashMap<>();

  /**
   * The membership of one client in one producer or consumer group.
   */
  record Membership(String clientId, String group, boolean consumes) {}

  /**
   * The size of a membership in the broker: the number of entries (the group and its subscriptions) and their text length.
   */
  private record Size(int number, long characters) {}

  /**
   * Registers the memberships of a heartbeat.
   * @param most the maximum number of groups and subscriptions
   * @return the client's earlier memberships that this heartbeat no longer lists, if they do not fit next to the new ones; the caller must unregister them from the broker
   * @throws BrokerException if the limits are exceeded even without them; nothing is changed
   */
  List<Membership> add(Heartbeat beat, int most) {
    Map<Membership, Size> now = new HashMap<>();
    beat.producerGroups()
        .forEach(group ->
            now.put(new Membership(beat.clientId(), group, false), new Size(1, group.length())));
    beat.consumers()
        .forEach(it -> now.put(new Membership(beat.clientId(), it.group(), true), size(it)));
    require(now.values(), most, beat.clientId());

    Map<Membership, Size> all = new HashMap<>(memberships);
    all.putAll(now);
    List<Membership> left = List.of();
    if (!fits(all.values(), most)) {
      left =
          memberships.keySet().stream()
              .filter(it -> it.clientId().equals(beat.clientId()) && !now.containsKey(it))
              .toList();
      left.forEach(all::remove);
      require(all.values(), most, beat.clientId());
    }
    memberships.clear();
    memberships.putAll(all);
    return left;
  }

  /**
   * Removes a membership after the client has unregistered from the group.
   */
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

  private static long number(Collection<Size> sizes) {
    return sizes.stream().mapToLong(Size::number).sum();
  }

  private static boolean fits(Collection<Size> sizes, int most) {
    return number(sizes) <= most
        && sizes.stream().mapToLong(Size::characters).sum() <= MOST_CHARACTERS;
  }

  private static void require(Collection<Size> sizes, int most, String clientId) {
    if (!fits(sizes, most)) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          ("client %s has %s groups and subscriptions on its connection, which exceeds the" + " limit of %s entries or %s characters")
              .formatted(clientId, number(sizes), most, MOST_CHARACTERS),
          "Spread them over several clients, or raise"
              + " escrowmq.remoting.max-subscriptions-per-client");
    }
  }
}
