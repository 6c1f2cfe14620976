package io.escrowmq.links.connector;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.incarnations.StoreIds;
import io.escrowmq.links.ConnectorState;
import io.escrowmq.links.LinkEngine;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.RemoteEndpoint;
import io.escrowmq.links.session.LinkRoute;
import io.escrowmq.links.session.TopicMapping;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.TimeSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a link, which copies topics between a local broker and another site. Opens a {@link
 * BrokerChannel} to each broker of that site, with a {@link TransferLoop} for each direction.
 */
public final class LinkRunner implements ConnectorState {

  /** How often a cluster is asked for added shards. */
  private static final long DISCOVERY_INTERVAL_MS = 60_000;

  private final LinkContext link;
  private final String ownBroker;
  private final Map<String, BrokerChannel> channels = new ConcurrentSkipListMap<>();
  private final SortedMap<String, LinkEndpoint> remotes = new ConcurrentSkipListMap<>();
  private final List<TransferLoop> outboundLoops = new CopyOnWriteArrayList<>();
  private final List<TransferLoop> inboundLoops = new CopyOnWriteArrayList<>();
  private volatile String discoveryError = "";
  private volatile boolean discoveryRefused;

  private LinkRunner(LinkContext link, String ownBroker) {
    this.link = link;
    this.ownBroker = ownBroker;
  }

  /** Applies the settings to a broker. Call before the broker accepts requests. */
  public static void configure(SiteSettings site, MessageBroker broker) {
    if (!site.links().isEmpty() && StoreIds.hasLinkBan(broker.blocks().tables())) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "this store is a copy, and its links would replace those of its original",
          "Delete the settings escrowmq.link.*. If they name only test sites, run './mq storage new-ids --allow-links'.");
    }
    if (site.links().stream().anyMatch(it -> it.kind() == LinkSettings.Kind.ROCKETMQ)) {
      RocketMqLink.requireMigratedStore(LinkEngine.of(broker));
    }
    LinkEngine.of(broker)
        .configure(
            site.name(),
            site.version(),
            site.links().stream()
                .collect(
                    Collectors.toMap(
                        LinkSettings::site,
                        it -> it.outbound().stream().map(TopicMapping::source).toList())),
            site.links().stream()
                .flatMap(it -> it.inbound().stream())
                .map(TopicMapping::target)
                .toList());
  }

  /**
   * Starts the site's links without waiting for a connection. The links stop when the broker
   * closes.
   */
  public static void startAll(SiteSettings site, MessageBroker broker, TimeSource time) {
    LinkEngine engine = LinkEngine.of(broker);
    for (LinkSettings settings : site.links()) {
      LinkContext link = LinkContext.of(site.name(), settings, engine, time);
      if (settings.kind() == LinkSettings.Kind.ROCKETMQ) {
        RocketMqLink.start(link, broker);
        continue;
      }
      LinkRunner runner = new LinkRunner(link, broker.identity().name());
      LinkEndpoint local = engine.connect(settings.site(), runner);
      engine.whenClosed(runner::close);
      runner.link.threads().start("discovery", () -> runner.discover(local));
    }
  }

  private void discover(LinkEndpoint local) {
    RetryBackoff backoff = new RetryBackoff();
    for (int attempt = 0; link.threads().isOpen(); attempt++) {
      try {
        SiteDirectory directory = SiteDirectory.query(link, attempt);
        start(directory, local);
        discoveryRefused = false;
        discoveryError = "";
        if (directory.connection() != null) {
          return;
        }
        backoff.reset();
        link.threads().pause(DISCOVERY_INTERVAL_MS);
      } catch (RuntimeException e) {
        discoveryError = link.threads().report(e, discoveryError);
        discoveryRefused = BrokerChannel.isRefusal(e);
        link.threads().pause(backoff.nextDelayMs());
      }
    }
  }

  /** Starts the channels and loops of the brokers that have none. */
  private void start(SiteDirectory directory, LinkEndpoint local) {
    SortedMap<String, BrokerChannel> added = new TreeMap<>();
    directory.brokers().keySet().stream()
        .filter(broker -> !channels.containsKey(broker))
        .forEach(
            broker -> added.put(broker, new BrokerChannel(link, broker, directory.connection())));
    channels.putAll(added);
    // Running loops must know a broker before that broker is assigned a source queue.
    added.forEach((broker, channel) -> remotes.put(broker, new RemoteEndpoint(channel)));
    LinkSettings settings = link.settings();
    added.forEach((broker, channel) -> {
      link.threads().start("channel", channel::run);
      startLoop(
          outboundLoops,
          channel,
          new LinkRoute(link.ownSite(), ownBroker, local, remotes, broker, settings.outbound()));
      startLoop(
          inboundLoops,
          channel,
          new LinkRoute(
              settings.site(),
              broker,
              new RemoteEndpoint(channel),
              new TreeMap<>(Map.of(ownBroker, local)),
              ownBroker,
              settings.inbound()));
    });
    if (!link.threads().isOpen()) {
      close();
    }
  }

  private void startLoop(List<TransferLoop> loops, BrokerChannel channel, LinkRoute route) {
    if (!route.topics().isEmpty()) {
      TransferLoop loop = new TransferLoop(link, channel, route);
      loops.add(loop);
      link.threads().start("from-" + route.sourceSite(), loop::run);
    }
  }

  @Override
  public boolean isConnected() {
    return !channels.isEmpty() && channels.values().stream().allMatch(BrokerChannel::isConnected);
  }

  @Override
  public String error() {
    return channels.values().stream()
        .map(BrokerChannel::error)
        .filter(it -> !it.isEmpty())
        .findFirst()
        .orElse(discoveryError);
  }

  @Override
  public List<String> obstacles() {
    Set<String> all = new LinkedHashSet<>();
    String site = link.settings().site();
    if (discoveryRefused || channels.values().stream().anyMatch(BrokerChannel::isRefused)) {
      all.add("Site " + site + " refuses the link: " + error());
    }
    Stream.concat(outboundLoops.stream(), inboundLoops.stream())
        .forEach(it -> all.addAll(it.obstacles()));
    inboundLoops.stream()
        .flatMap(it -> it.missingSourceTopics().stream())
        .filter(
            topic -> inboundLoops.stream().allMatch(it -> it.missingSourceTopics().contains(topic)))
        .forEach(topic ->
            all.add(
                "Topic %1$s does not exist at site %2$s. Create it there with './mq topic create %1$s'."
                    .formatted(topic, site)));
    return List.copyOf(all);
  }

  private void close() {
    link.threads().close();
    channels.values().forEach(BrokerChannel::close);
  }
}
