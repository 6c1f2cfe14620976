package io.escrowmq.light;

import io.escrowmq.light.internal.Address;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Json;
import io.escrowmq.light.internal.Request;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a channel to each broker that has appeared in a route, and sends the heartbeats. Thread-safe and non-blocking.
 */
final class Brokers implements Link.Owner {

  static final long HEARTBEAT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * The interval between route lookups while no broker is known.
   */
  private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Transport transport;
  private final String clientId;
  private final Requests requests;
  private final Consumer<String> refresh;
  private final Map<String, Link> links = new ConcurrentHashMap<>();

  /**
   * Maps each broker name to a topic whose route contains the broker's address.
   */
  private final Map<String, String> topics = new ConcurrentHashMap<>();

  private final Set<String> producerGroups = ConcurrentHashMap.newKeySet();
  private volatile @Nullable String everyBroker;
  private long greetedNanos;
  private long searchedNanos;

  /**
   * Handles requests sent by brokers; see {@link Link.Owner#asked}.
   */
  @FunctionalInterface
  interface Requests {
    int asked(Link from, Frame request);
  }

  Brokers(Transport transport, String clientId, Requests requests, Consumer<String> refresh) {
    this.transport = transport;
    this.clientId = clientId;
    this.requests = requests;
    this.refresh = refresh;
    this.greetedNanos = transport.clock().nanos();
    this.searchedNanos = greetedNanos;
  }

  /**
   * Records a broker's address from the route of a topic, and returns the broker's channel.
   */
  Link learn(String name, Address address, String topic) {
    topics.put(name, topic);
    Link link = links.computeIfAbsent(name, unused -> new Link(name, address, transport, this));
    link.isAt(address);
    return link;
  }

  /**
   * Returns the channel to a broker that has appeared in a route.
   */
  Link named(String name) {
    Link link = links.get(name);
    if (link == null) {
      throw new ClientException(
          ClientException.Kind.REFUSED, "no route has named a broker " + name);
    }
    return link;
  }

  /**
   * Registers this client in a producer group with every broker, immediately and on every reconnect.
   */
  void produceAs(String group) {
    if (producerGroups.add(group)) {
      links.values().forEach(Link::greetAgain);
    }
  }

  /**
   * Keeps connections to all brokers open, because any broker may have a check-back or a reply for this client.
   * @param topic a topic whose route lists all brokers
   */
  void keepAll(String topic) {
    if (everyBroker == null) {
      everyBroker = topic;
      refresh.accept(topic);
    }
  }

  /**
   * Expires overdue requests, sends heartbeats and reconnects. Called on the timer thread.
   */
  void sweep(long nowNanos) {
    String topic = everyBroker;
    boolean greets = nowNanos - greetedNanos >= HEARTBEAT_NANOS;
    greetedNanos = greets ? nowNanos : greetedNanos;
    for (Link link : links.values()) {
      link.sweep(nowNanos);
      if (greets) {
        link.greetAgain();
      }
      if (topic != null && link.ready() == null) {
        link.search();
      }
    }
    if (topic != null
        && nowNanos - searchedNanos >= (links.isEmpty() ? SEARCH_NANOS : HEARTBEAT_NANOS)) {
      searchedNanos = nowNanos;
      refresh.accept(topic);
    }
  }

  @Override
  public Request greeting() {
    List<String> producers =
        producerGroups.stream().map(group -> "{\"groupName\":" + Json.quote(group) + "}").toList();
    return new Request(Codes.HEARTBEAT)
        .withBody(
            "{\"clientID\":"
                + Json.quote(clientId)
                + ",\"producerDataSet\":"
                + producers
                + ",\"consumerDataSet\":[]}");
  }

  @Override
  public int asked(Link from, Frame request) {
    return requests.asked(from, request);
  }

  @Override
  public void lookUp(Link link) {
    refresh.accept(Objects.requireNonNull(topics.get(link.name())));
  }

  void close() {
    links.values().forEach(Link::close);
  }
}
