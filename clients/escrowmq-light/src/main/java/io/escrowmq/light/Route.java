package io.escrowmq.light;

import io.escrowmq.light.internal.Address;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Json;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Request;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * The brokers and queues of a topic. Immutable.
 * @param shares the queues of each broker, sorted by broker name
 * @param senders the brokers that accept messages
 * @param cluster the cluster name
 * @param exists false if the topic does not exist, even if a send is about to create it
 */
record Route(List<Share> shares, List<Link> senders, String cluster, boolean exists) {

  static final Route NONE = of(List.of(), "");

  private static final int WRITE = 2;
  private static final int READ = 4;

  /**
   * How long a missing broker stays in the route. Apache RocketMQ omits a broker that is down from its routes.
   */
  private static final long MOST_MISSING_NANOS = TimeUnit.MINUTES.toNanos(5);

  /**
   * The queues of one broker.
   * @param writeQueues 0 if the topic is not writable on this broker
   * @param readQueues 0 if the topic is not readable on this broker
   * @param listed false if the latest route omits the broker
   * @param listedNanos when a route last listed the broker
   */
  record Share(Link broker, int writeQueues, int readQueues, boolean listed, long listedNanos) {}

  /**
   * One queue of one broker.
   */
  record Place(Link broker, int queue) {}

  private static Route of(List<Share> shares, String cluster) {
    List<Share> sorted =
        shares.stream().sorted(Comparator.comparing(share -> share.broker().name())).toList();
    List<Link> senders =
        sorted.stream()
            .filter(it -> it.listed() && it.writeQueues() > 0)
            .map(Share::broker)
            .toList();
    return new Route(sorted, senders, cluster, !shares.isEmpty());
  }

  /**
   * Parses a name server's response and records the broker addresses in {@code brokers}.
   */
  static Route parse(String topic, Json route, Brokers brokers, long nowNanos) {
    Map<String, Link> links = new HashMap<>();
    String cluster = "";
    for (Json broker : route.get("brokerDatas").items()) {
      String name = broker.get("brokerName").text();
      String leader = broker.get("brokerAddrs").get("0").text();
      if (!leader.isEmpty()) {
        links.put(name, brokers.learn(name, Address.parse(leader), topic));
        cluster = broker.get("cluster").text();
      }
    }
    List<Share> shares = new ArrayList<>();
    for (Json queues : route.get("queueDatas").items()) {
      Link broker = links.get(queues.get("brokerName").text());
      int permission = queues.get("perm").number();
      if (broker != null) {
        int write = (permission & WRITE) == 0 ? 0 : queues.get("writeQueueNums").number();
        int read = (permission & READ) == 0 ? 0 : queues.get("readQueueNums").number();
        shares.add(new Share(broker, Math.max(0, write), Math.max(0, read), true, nowNanos));
      }
    }
    return of(shares, cluster);
  }

  /**
   * Returns this route plus the brokers that have recently gone missing. Those brokers keep their positions, so that no key moves to another queue.
   */
  Route after(Route before, long nowNanos) {
    List<Share> all = new ArrayList<>(shares);
    for (Share old : before.shares) {
      boolean missing = shares.stream().noneMatch(it -> it.broker().equals(old.broker()));
      if (exists() && missing && nowNanos - old.listedNanos() < MOST_MISSING_NANOS) {
        all.add(
            new Share(old.broker(), old.writeQueues(), old.readQueues(), false, old.listedNanos()));
      }
    }
    return of(all, cluster);
  }

  /**
   * Derives, from the template topic's route, the route of a topic that a send will create. All clients choose the same broker, because keys would move whenever another broker also created the topic.
   */
  Route forNew(String topic) {
    if (senders.isEmpty()) {
      return NONE;
    }
    Share template = shareOf(topic);
    int queues = Math.min(Request.NEW_QUEUES, template.writeQueues());
    Share only = new Share(template.broker(), queues, queues, true, template.listedNanos());
    return new Route(List.of(only), List.of(only.broker()), cluster, false);
  }

  /**
   * Returns the brokers that have readable queues.
   */
  List<Link> readers() {
    return shares.stream().filter(it -> it.readQueues() > 0).map(Share::broker).toList();
  }

  /**
   * Returns the readable queues, sorted. Omits missing brokers, which official consumers no longer see either.
   */
  List<QueueName> readQueues(String topic) {
    return queues(topic, share -> share.listed() ? share.readQueues() : 0);
  }

  /**
   * Returns the writable queues, sorted.
   */
  List<QueueName> writeQueues(String topic) {
    return queues(topic, Share::writeQueues);
  }

  private List<QueueName> queues(String topic, Function<Share, Integer> count) {
    return shares.stream()
        .flatMap(share ->
            IntStream.range(0, count.apply(share))
                .mapToObj(id -> new QueueName(topic, share.broker().name(), id)))
        .toList();
  }

  /**
   * Returns the queue for an ordering key, using the same hash as SelectMessageQueueByHash in official producers.
   */
  Place placeOf(String orderingKey) {
    return placeOf(queues -> Math.abs(orderingKey.hashCode() % queues));
  }

  /**
   * Returns the queue whose index {@code choice} selects, given the number of writable queues on all brokers.
   */
  Place placeOf(IntUnaryOperator choice) {
    int queues = shares.stream().mapToInt(Share::writeQueues).sum();
    int chosen = choice.applyAsInt(queues);
    int index = chosen;
    for (Share share : shares) {
      if (index < share.writeQueues()) {
        return new Place(share.broker(), index);
      }
      index -= share.writeQueues();
    }
    throw new ClientException(
        ClientException.Kind.REFUSED,
        Codes.MESSAGE_ILLEGAL,
        "the message selects queue %s, but its topic has %s, counted from 0"
            .formatted(chosen, queues),
        null);
  }

  /**
   * Maps a key to a fixed broker, because only that broker remembers the key.
   */
  Link brokerOf(String key) {
    return shareOf(key).broker();
  }

  /**
   * Like {@link #brokerOf}, but chooses another broker if that broker no longer accepts the topic's messages.
   */
  Link senderOf(String key) {
    Link usual = brokerOf(key);
    return senders.contains(usual)
        ? usual
        : senders.get(Math.floorMod(key.hashCode(), senders.size()));
  }

  private Share shareOf(String key) {
    List<Share> all = shares.stream().filter(it -> it.writeQueues() > 0).toList();
    return all.get(Math.floorMod(key.hashCode(), all.size()));
  }
}
