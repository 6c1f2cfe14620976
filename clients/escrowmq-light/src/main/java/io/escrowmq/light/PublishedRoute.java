package io.escrowmq.light;

import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.ServerEndpoint;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * The brokers and queues of a topic. Immutable.
 *
 * @param brokerQueues the queues of each broker, sorted by broker name
 * @param writableBrokers the brokers that accept messages
 * @param brokerNames the sorted names in the latest route, including those without queues
 * @param cluster the cluster name
 * @param exists false if the topic does not exist, even if a send is about to create it
 * @param stated the layouts that the name server states, ending with the current one. That layout
 *     has no brokers if {@code brokerQueues} defines them
 * @param layout the current layout
 */
record PublishedRoute(
    List<BrokerQueues> brokerQueues,
    List<ServerChannel> writableBrokers,
    List<String> brokerNames,
    String cluster,
    boolean exists,
    List<KeyLayout> stated,
    KeyLayout layout) {

  static final PublishedRoute NONE = of(List.of(), List.of(), "", List.of());

  private static final int WRITE = 2;
  private static final int READ = 4;

  /**
   * How long the client keeps a broker in its route after the name server stopped listing it.
   * Apache RocketMQ omits a broker that is down from its routes.
   */
  private static final long MAX_MISSING_NANOS = TimeUnit.MINUTES.toNanos(5);

  /**
   * The queues of one broker.
   *
   * @param writeQueues 0 if the topic is not writable on this broker
   * @param readQueues 0 if the topic is not readable on this broker
   * @param listed false if the latest route omits the broker
   * @param listedNanos when a route last listed the broker
   */
  record BrokerQueues(
      ServerChannel broker, int writeQueues, int readQueues, boolean listed, long listedNanos) {}

  private static PublishedRoute of(
      List<BrokerQueues> brokerQueueList,
      List<String> brokerNames,
      String cluster,
      List<KeyLayout> stated) {
    List<BrokerQueues> sorted =
        brokerQueueList.stream()
            .sorted(Comparator.comparing(entry -> entry.broker().name()))
            .toList();
    List<ServerChannel> senders =
        sorted.stream()
            .filter(it -> it.listed() && it.writeQueues() > 0)
            .map(BrokerQueues::broker)
            .toList();
    return new PublishedRoute(
        sorted,
        senders,
        brokerNames,
        cluster,
        !brokerQueueList.isEmpty(),
        stated,
        layoutOf(stated, sorted));
  }

  private static KeyLayout layoutOf(List<KeyLayout> stated, List<BrokerQueues> brokers) {
    KeyLayout last =
        stated.isEmpty()
            ? new KeyLayout(KeyLayout.FIRST_VERSION, List.of())
            : stated.get(stated.size() - 1);
    return last.shares().isEmpty()
        ? new KeyLayout(
            last.version(),
            brokers.stream()
                .filter(it -> it.writeQueues() > 0)
                .map(it -> new KeyLayout.Share(it.broker(), it.writeQueues()))
                .toList())
        : last;
  }

  /** Parses a name server's response and records the broker addresses in {@code brokerRegistry}. */
  static PublishedRoute parse(
      String topic, JsonElement route, BrokerRegistry brokerRegistry, long nowNanos) {
    Map<String, ServerChannel> serverChannels = new HashMap<>();
    String cluster = "";
    for (JsonElement broker : route.get("brokerDatas").items()) {
      String name = broker.get("brokerName").text();
      String leader = broker.get("brokerAddrs").get("0").text();
      if (!leader.isEmpty()) {
        serverChannels.put(
            name, brokerRegistry.register(name, ServerEndpoint.parse(leader), topic));
        cluster = broker.get("cluster").text();
      }
    }
    List<BrokerQueues> brokerQueueList = new ArrayList<>();
    for (JsonElement queues : route.get("queueDatas").items()) {
      ServerChannel broker = serverChannels.get(queues.get("brokerName").text());
      int permission = queues.get("perm").number();
      if (broker != null) {
        int write = (permission & WRITE) == 0 ? 0 : queues.get("writeQueueNums").number();
        int read = (permission & READ) == 0 ? 0 : queues.get("readQueueNums").number();
        brokerQueueList.add(
            new BrokerQueues(broker, Math.max(0, write), Math.max(0, read), true, nowNanos));
      }
    }
    List<KeyLayout> stated =
        route.get("layouts").items().stream()
            .map(it -> KeyLayout.parse(topic, it, brokerRegistry))
            .toList();
    return of(brokerQueueList, serverChannels.keySet().stream().sorted().toList(), cluster, stated);
  }

  /**
   * Returns this route plus the brokers of the previous route that have been missing for less than
   * {@link #MAX_MISSING_NANOS}. Keeping their queues in the list prevents ordering keys from moving
   * to other queues while a broker is down.
   */
  PublishedRoute retainingMissingBrokers(PublishedRoute before, long nowNanos) {
    List<BrokerQueues> all = new ArrayList<>(brokerQueues);
    for (BrokerQueues old : before.brokerQueues) {
      boolean missing = brokerQueues.stream().noneMatch(it -> it.broker().equals(old.broker()));
      if (exists()
          && stated.isEmpty()
          && missing
          && nowNanos - old.listedNanos() < MAX_MISSING_NANOS) {
        all.add(
            new BrokerQueues(
                old.broker(), old.writeQueues(), old.readQueues(), false, old.listedNanos()));
      }
    }
    return of(all, brokerNames, cluster, stated);
  }

  /**
   * Returns the route of a topic that does not exist yet and that a send will create. This route
   * must be that of the template topic, which lists the brokers that create topics automatically.
   * All clients choose the same broker, because ordering keys would move to other queues if a
   * second broker also created the topic.
   */
  PublishedRoute forNewTopic(String topic) {
    if (writableBrokers.isEmpty()) {
      return NONE;
    }
    KeyLayout.Share template = layout.shareOf(topic);
    int queues = Math.min(OutboundRequest.NEW_TOPIC_QUEUES, template.queues());
    BrokerQueues only = new BrokerQueues(template.broker(), queues, queues, true, 0);
    return new PublishedRoute(
        List.of(only),
        List.of(only.broker()),
        brokerNames,
        cluster,
        false,
        List.of(),
        layoutOf(List.of(), List.of(only)));
  }

  /** Returns the brokers that have readable queues. */
  List<ServerChannel> readableBrokers() {
    return brokerQueues.stream()
        .filter(it -> it.readQueues() > 0)
        .map(BrokerQueues::broker)
        .toList();
  }

  /**
   * Returns the readable queues, sorted. Omits brokers that the latest route does not list, because
   * official consumers do not see them either.
   */
  List<QueueName> readQueues(String topic) {
    return queues(topic, entry -> entry.listed() ? entry.readQueues() : 0);
  }

  /** Returns the writable queues, sorted. */
  List<QueueName> writeQueues(String topic) {
    return queues(topic, BrokerQueues::writeQueues);
  }

  /** Returns the queues of the layout, without brokers that the latest route does not list. */
  List<QueueName> listedWriteQueues(String topic) {
    return layoutOf(stated, brokerQueues.stream().filter(BrokerQueues::listed).toList())
        .queues(topic);
  }

  private List<QueueName> queues(String topic, Function<BrokerQueues, Integer> count) {
    return brokerQueues.stream()
        .flatMap(entry ->
            IntStream.range(0, count.apply(entry))
                .mapToObj(id -> new QueueName(topic, entry.broker().name(), id)))
        .toList();
  }

  /** Returns the former layouts, oldest first, whose brokers may know idempotency keys. */
  List<KeyLayout> earlierLayouts() {
    return stated.subList(0, Math.max(0, stated.size() - 1));
  }

  /** Returns this route as senders saw it under a former layout. */
  PublishedRoute withLayout(KeyLayout former) {
    List<ServerChannel> writable = former.shares().stream().map(KeyLayout.Share::broker).toList();
    return new PublishedRoute(
        brokerQueues, writable, brokerNames, cluster, exists, List.of(former), former);
  }

  /** Returns the broker of a transaction key, or another one if that broker refuses the topic. */
  ServerChannel writableBrokerOf(String key) {
    ServerChannel preferred = layout.shareOf(key).broker();
    return writableBrokers.contains(preferred)
        ? preferred
        : writableBrokers.get(Math.floorMod(key.hashCode(), writableBrokers.size()));
  }
}
