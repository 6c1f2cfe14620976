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
 * Where the queues of a topic are. Immutable.
 *
 * @param shares by the brokers' names
 * @param senders the brokers that take messages
 * @param cluster its name
 * @param exists false if there is no such topic, or a message is only going to create it
 */
record Route(List<Share> shares, List<Link> senders, String cluster, boolean exists) {

  static final Route NONE = of(List.of(), "");

  private static final int WRITE = 2;
  private static final int READ = 4;

  /** Apache RocketMQ leaves a broker that is down out of its routes. */
  private static final long MOST_MISSING_NANOS = TimeUnit.MINUTES.toNanos(5);

  /**
   * The queues of one broker.
   *
   * @param writeQueues 0 if it takes no messages
   * @param readQueues 0 if it hands out none
   * @param listed false if the newest route lacks it
   * @param listedNanos when a route had it last
   */
  record Share(Link broker, int writeQueues, int readQueues, boolean listed, long listedNanos) {}

  /** A queue. */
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

  /** What a name server answered; tells the brokers where they are. */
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

  /** With the brokers that have just gone missing: they keep their places, so no key moves. */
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
   * The route of a topic that a message is going to create, if this is that of the template. All
   * clients choose the same broker: keys would move whenever another one got the topic too.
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

  /** The brokers that hand out messages. */
  List<Link> readers() {
    return shares.stream().filter(it -> it.readQueues() > 0).map(Share::broker).toList();
  }

  /** Those that are read, sorted; without the brokers that official consumers no longer see. */
  List<QueueName> readQueues(String topic) {
    return queues(topic, share -> share.listed() ? share.readQueues() : 0);
  }

  /** Those that take messages, sorted. */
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

  /** The queue of an ordering key, as official producers choose with SelectMessageQueueByHash. */
  Place placeOf(String orderingKey) {
    return placeOf(queues -> Math.abs(orderingKey.hashCode() % queues));
  }

  /** The queue whose number, among so many on all brokers, is chosen. */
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
        "the message wants queue %s, and its topic has %s, counted from 0"
            .formatted(chosen, queues),
        null);
  }

  /** The same broker for the same key, because only that one remembers it. */
  Link brokerOf(String key) {
    return shareOf(key).broker();
  }

  /** The same, unless that broker no longer takes the topic's messages. */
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
