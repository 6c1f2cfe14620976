package io.escrowmq.links;

import io.escrowmq.broker.LinkFeature;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.SiteReport;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.access.LinkPermissions;
import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Composes the link components of one broker. Has no threads and opens no connections. Thread-safe.
 */
public final class LinkEngine implements LinkFeature, BrokerFeature.QueueWatcher {

  /** The site name of a server that does not set {@code escrowmq.site}. */
  public static final String DEFAULT_SITE = "centre";

  private static final long PROGRESS_INTERVAL_MS = 1_000;
  private static final long DISK_SAMPLE_INTERVAL_MS = 5_000;

  private final BrokerSettings settings;
  private final Storage storage;
  private final TimeSource time;
  private final TopicManager topicManager;
  private final Authority authority;
  private final LinkTables tables;
  private final LinkTopicChecks topicChecks;
  private final LongSupplier randomIds;
  private final LinkSource source;
  private final SiteRegistry sites;
  private final LinkInspector inspector;
  private final Supplier<MigrationReceiver> newMigrationReceiver;
  private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
  private volatile String ownSite = DEFAULT_SITE;
  private volatile String version = "";
  private LinkStatus.@Nullable ServerInfo server;
  private long serverSampledAtMs;

  LinkEngine(
      BrokerSettings settings,
      Storage storage,
      TimeSource time,
      TopicManager topicManager,
      Authority authority,
      TargetQueueRules queueRules,
      LinkTables tables,
      LinkTopicChecks topicChecks,
      LongSupplier randomIds,
      LinkSource source,
      SiteRegistry sites,
      Supplier<MigrationReceiver> newMigrationReceiver) {
    this.settings = settings;
    this.storage = storage;
    this.time = time;
    this.topicManager = topicManager;
    this.authority = authority;
    this.tables = tables;
    this.topicChecks = topicChecks;
    this.randomIds = randomIds;
    this.source = source;
    this.sites = sites;
    this.newMigrationReceiver = newMigrationReceiver;
    this.inspector =
        new LinkInspector(
            settings, storage, time, queueRules, source.outbound(), source.replays(), time.nowMs());
  }

  /** Returns the engine of a broker that was started with {@link LinkComponents#newEngine}. */
  public static LinkEngine of(MessageBroker broker) {
    if (broker.linkFeature() instanceof LinkEngine engine) {
      return engine;
    }
    throw new IllegalArgumentException("the broker was started without links");
  }

  /**
   * Loads the stored state of all links, and records this start of the broker. Must run before the
   * broker appends any message.
   */
  @Override
  public void loadState() {
    source.incarnations().start(source.outbound().load());
    sites.load();
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.nowAndEvery(PROGRESS_INTERVAL_MS, "tracking the delay of links", sites::publishProgress);
  }

  /**
   * Applies the server's settings. Call once, before protocols start.
   *
   * @param outboundTopics the topics to copy, by receiving site; retention keeps their messages
   *     until they are copied
   * @param inboundTopics the topics that receive copied messages. Missing inbound and outbound
   *     topics are created
   */
  public void configure(
      String site,
      String serverVersion,
      Map<String, List<String>> outboundTopics,
      List<String> inboundTopics) {
    ownSite = site;
    version = serverVersion;
    List<String> outbound = outboundTopics.values().stream().flatMap(List::stream).toList();
    Stream.concat(outbound.stream(), inboundTopics.stream())
        .forEach(topic -> {
          topicChecks.requireApplicationTopic(topic);
          // Devices cannot subscribe to an inbound topic that other shards have too.
          TopicConfig _ =
              BrokerExceptions.await(
                  outbound.contains(topic)
                      ? topicManager.ensure(topic)
                      : topicManager.ensureForDevices(topic));
        });
    source.outbound().guard(outboundTopics);
    if (outboundTopics.values().stream().anyMatch(topics -> !topics.isEmpty())) {
      // A backup from before the first session would otherwise look like another store of this
      // site.
      source.incarnations().tryToStore();
    }
  }

  /** Registers a link whose connections this server opens, and returns the local end. */
  public LinkEndpoint connect(String site, ConnectorState connector) {
    LinkedSite linked = sites.ensure(site);
    linked.setConnector(connector);
    return new LocalEndpoint(
        source, linked, new LinkPeer(site, "the link's address", LinkPermissions.ALL), randomIds);
  }

  LocalEndpoint accept(LinkPeer peer, ClientConnection from) {
    source.checkOpen();
    if (peer.site().equals(ownSite)
        || sites.find(peer.site()).flatMap(LinkedSite::connector).isPresent()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "site %s accepts no link from %s, which is its own name or a site to which it connects itself"
              .formatted(ownSite, peer.site()),
          "Give each site its own escrowmq.site, and declare a link at only one of its two sites.");
    }
    LinkedSite site = sites.ensure(peer.site());
    site.onRequest(from);
    return new LocalEndpoint(source, site, peer, randomIds);
  }

  LinkPermissions permissionsOf(Caller caller) {
    return LinkPermissions.of(authority, settings.cluster(), caller);
  }

  /** Returns this broker's view of its link with a site. */
  public SiteReport reportFor(String name) {
    LinkedSite site = sites.ensure(name);
    return new SiteReport(
        ownSite,
        settings.name(),
        serverInfo(),
        SiteReport.selectQueues(inspector.localQueues(site)),
        inspector.localProblems(site),
        List.of());
  }

  private synchronized LinkStatus.ServerInfo serverInfo() {
    long nowMs = time.steadyMs();
    if (server == null || nowMs - serverSampledAtMs >= DISK_SAMPLE_INTERVAL_MS) {
      StorageUsage usage = storage.maintenance().usage();
      server =
          new LinkStatus.ServerInfo(
              version, usage.usedBytes().orElse(-1), usage.freeBytes().orElse(-1));
      serverSampledAtMs = nowMs;
    }
    return server;
  }

  /**
   * Records the report that the other site returned for this broker's report, and executes the skip
   * and resume commands in it.
   */
  public void onReportResponse(SiteReport response) {
    LinkedSite site = sites.ensure(response.site());
    site.onReport(response);
    for (SiteReport.RepairCommand command : response.commands()) {
      LinkReceiver receiver = site.receiver(response.broker());
      boolean _ =
          switch (command) {
            case SiteReport.Skip skip -> receiver.skip(skip.source(), skip.offset());
            case SiteReport.Resume resume -> receiver.resume(resume.fromMs());
          };
    }
  }

  /** Returns the services without permission checks. */
  @Override
  public LinkServices services() {
    return new LinkRequestDispatcher(this, LinkPermissions.ALL);
  }

  @Override
  public boolean copies(String topic) {
    return sites.listed().stream().anyMatch(it -> source.outbound().isActive(it.name(), topic));
  }

  /** Creates the local end of a link from RocketMQ. */
  public MigrationReceiver migrationReceiver() {
    return newMigrationReceiver.get();
  }

  LinkAdmin admin() {
    return new BrokerLinkAdmin(
        settings, topicManager, tables, topicChecks, sites, inspector, source, ownSite);
  }

  /**
   * Extends the consumers' positions with those of links, so that retention also keeps the messages
   * that another site has not copied yet.
   */
  @Override
  public QueueReaders withUncopiedMessages(QueueReaders readers) {
    return new LinkRetentionGuard(readers, source.outbound());
  }

  /** Wakes the reads that wait for the queue. Does not block. */
  @Override
  public void appended(QueueId queue) {
    source.waiters().appended(queue);
  }

  /** Returns the queues for which reads are waiting. */
  @Override
  public List<QueueId> watchedQueues() {
    return source.waiters().topics().stream()
        .flatMap(topic -> topicManager.readQueues(topic).stream())
        .toList();
  }

  /** Adds the gauges for metrics. Served from memory. */
  @Override
  public void addTo(Map<String, Long> statistics) {
    List<LinkedSite> all = sites.listed();
    statistics.put(BrokerStatistics.LINK_SITES, (long) all.size());
    statistics.put(
        BrokerStatistics.LINK_SITES_CONNECTED,
        all.stream().filter(LinkedSite::isConnected).count());
    Map<LinkStatus.ProblemKind, Long> counts =
        all.stream()
            .flatMap(
                site -> inspector.problems(site).stream().map(LinkStatus.Problem::kind).distinct())
            .collect(Collectors.groupingBy(it -> it, Collectors.counting()));
    for (LinkStatus.ProblemKind kind : LinkStatus.ProblemKind.values()) {
      String name =
          switch (kind) {
            case SILENT -> BrokerStatistics.LINK_SITES_SILENT;
            case STOPPED -> BrokerStatistics.LINK_SITES_STOPPED;
            case GAP -> BrokerStatistics.LINK_SITES_WITH_GAP;
            case SITE_RESET -> BrokerStatistics.LINK_SITES_RESET;
            case SITE_TWICE -> BrokerStatistics.LINK_SITES_DUPLICATED;
          };
      statistics.put(name, counts.getOrDefault(kind, 0L));
    }
  }

  /** Ends the waiting reads. Call after the broker has stopped serving. */
  @Override
  public void close() {
    closed.complete(true);
    source.waiters().wake(_ -> true);
  }

  /** Runs a non-blocking task when the broker stops serving. */
  public void whenClosed(Runnable task) {
    var _ = closed.thenRun(task);
  }
}
