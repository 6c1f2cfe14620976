package io.escrowmq.broker;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.catalog.ClusterCatalog;
import io.escrowmq.broker.quotas.QuotaManager;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.DelayScheduler;
import io.escrowmq.broker.runtime.ThreadScheduler;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.access.CheckedBroker;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.RandomBytesSource;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running broker on an open store. Thread-safe. The code that starts the broker must close it,
 * and close the store afterwards.
 */
public final class MessageBroker implements BrokerServices, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(MessageBroker.class);

  /**
   * How long to wait for background tasks to finish, and how long to wait again after interrupting
   * them.
   */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(3);

  private final BrokerComponents components;
  private final AutoCloseable threads;
  private final SendServices sending;
  private final ConsumeServices consuming;
  private final StreamServices streams;
  private final OutboxServices outboxes;

  private MessageBroker(BrokerComponents components, AutoCloseable threads) {
    this.components = components;
    this.threads = threads;
    QuotaManager quotas = components.core.quotas().manager();
    this.sending = quotas.throttled(components.sending.service);
    this.consuming = quotas.throttled(components.reading.pullService);
    this.streams = quotas.throttled(components.streams.engine);
    this.outboxes = quotas.throttled(components.outboxes.service);
  }

  /**
   * Loads topics and groups, then starts serving requests, except those of links. Blocks while
   * loading.
   *
   * @throws io.escrowmq.spi.storage.StorageException if the store cannot be read
   */
  public static MessageBroker start(BrokerSettings settings, Storage storage, TimeSource time) {
    return start(
        settings,
        storage,
        workers -> new BrokerRuntime(time, new ThreadScheduler(), workers),
        LinkFeature.Factory.NONE);
  }

  /**
   * Starts a broker that serves links. The broker closes the runtime's scheduler, but not its span
   * recorder.
   *
   * @param runtimeFactory creates the runtime around the broker's workers
   */
  public static MessageBroker start(
      BrokerSettings settings,
      Storage storage,
      Function<Executor, BrokerRuntime> runtimeFactory,
      LinkFeature.Factory links) {
    ExecutorService workers =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("broker-", 0).factory());
    BrokerRuntime runtime = runtimeFactory.apply(workers);
    DelayScheduler scheduler = runtime.scheduler();
    AutoCloseable threads =
        () -> {
          scheduler.close();
          shutDownWorkers(workers);
        };
    try {
      return start(settings, storage, runtime, threads, links);
    } catch (RuntimeException e) {
      scheduler.close();
      workers.shutdownNow();
      throw e;
    }
  }

  /**
   * Shuts the workers down. The wait is bounded, because a worker may be blocked on a store that
   * never responds, or that another server has taken over.
   */
  private static void shutDownWorkers(ExecutorService workers) throws InterruptedException {
    workers.shutdown();
    if (!workers.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
      int _ = workers.shutdownNow().size();
      if (!workers.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn(
            "a background task of the broker did not stop when interrupted; shutdown continues"
                + " without waiting for it");
      }
    }
  }

  /** Starts a broker with the caller's threads and timers. For tests. */
  public static MessageBroker start(
      BrokerSettings settings,
      Storage storage,
      BrokerRuntime runtime,
      AutoCloseable threads,
      LinkFeature.Factory links) {

    MessageBroker broker =
        assemble(settings, storage, runtime, RandomBytesSource.system(), threads, links);
    broker.components.core.coordinator().start();
    return broker;
  }

  /**
   * Starts a broker for deterministic tests. Check-backs are sent only by {@link #runCheckBacks}.
   */
  public static MessageBroker startStepped(
      BrokerSettings settings,
      Storage storage,
      BrokerRuntime runtime,
      RandomBytesSource random,
      LinkFeature.Factory links) {
    return assemble(settings, storage, runtime, random, () -> {}, links);
  }

  /** Sends the due check-backs of a broker from {@link #startStepped}. */
  public CompletionStage<Void> runCheckBacks() {
    return components.core.coordinator().runDue(components.core.runtime().time().nowMs());
  }

  private static MessageBroker assemble(
      BrokerSettings settings,
      Storage storage,
      BrokerRuntime runtime,
      RandomBytesSource random,
      AutoCloseable threads,
      LinkFeature.Factory links) {
    BrokerCore core = BrokerCore.load(settings, storage, runtime, random);

    core.rewinds().load(settings.name());
    BrokerComponents components = new BrokerComponents(core, random, links);
    components.start();
    return new MessageBroker(components, threads);
  }

  /**
   * Sets the address at which clients reach this broker. The address becomes part of routes and
   * message ids.
   *
   * @param address a resolved address
   */
  public void advertise(InetSocketAddress address) {
    components.identity.updateAndGet(known -> known.at(resolved(address)));
  }

  /**
   * Sets the address at which the clients of one protocol reach this broker. Routes for that
   * protocol contain this address.
   *
   * @param protocol the protocol's id
   * @param address a resolved address
   */
  public void advertise(String protocol, InetSocketAddress address) {
    components.identity.updateAndGet(known -> known.with(protocol, resolved(address)));
  }

  private static InetSocketAddress resolved(InetSocketAddress address) {
    if (address.isUnresolved()) {
      throw new IllegalArgumentException("the advertised address must be resolved: " + address);
    }
    return address;
  }

  /**
   * Makes serving depend on an external condition, such as a lease. While the condition is false,
   * sends, pulls, locks and decisions are rejected as not serving. Every request evaluates the
   * condition, so it must be fast. It may throw a {@link BrokerException} with a more precise
   * reason.
   */
  public void serveWhile(BooleanSupplier condition) {
    components.core.admissionControl().serveWhile(condition);
  }

  /** Starts exchanging messages with the other shards. Call once, after {@link #advertise}. */
  public void startForwarding() {
    components.forwarder.startPolling();
  }

  /** Returns the services that device protocols need in addition to {@link BrokerServices}. */
  public DeviceServices devices() {
    return components.deviceSupport.servicesFor(this);
  }

  /**
   * Returns the engine for links, which copy topics between sites. The node uses the engine to run
   * the links that its settings declare.
   */
  public LinkFeature linkFeature() {
    return components.links;
  }

  public RecoveryLog recovery() {
    return components.core.recovery();
  }

  public ClusterCatalog catalog() {
    return components.core.catalog();
  }

  @Override
  public BrokerIdentity identity() {
    return components.identity.get();
  }

  @Override
  public TopicServices topics() {
    return components.core.topicManager();
  }

  /**
   * Returns the store including its blocks (old messages in table rows). An archive uploads from
   * this store.
   */
  public BlockStorage blocks() {
    return components.core.storage();
  }

  @Override
  public SendServices sending() {
    return sending;
  }

  @Override
  public ConsumeServices consuming() {
    return consuming;
  }

  @Override
  public GroupServices groups() {
    return components.reading.membershipService;
  }

  @Override
  public OffsetServices offsets() {
    return components.reading.offsetService;
  }

  @Override
  public StreamServices streams() {
    return streams;
  }

  @Override
  public LinkServices links() {
    return components.links.services();
  }

  @Override
  public OutboxServices outboxes() {
    return outboxes;
  }

  @Override
  public Operations operations() {
    return components.operations;
  }

  @Override
  public Authority authority() {
    return components.core.authority();
  }

  @Override
  public QuotaLimiter quotaLimiter() {
    return components.core.quotas().manager();
  }

  @Override
  public BrokerServices as(Caller caller) {
    return CheckedBroker.of(this, caller);
  }

  /**
   * Returns gauges and counters for metrics, by name (kebab-case, unit last). Reads the store, and
   * omits the values that the store fails to provide.
   */
  public Map<String, Long> statistics() {
    return components.statistics();
  }

  /**
   * Rejects new requests, completes waiting pulls, and returns when all accepted writes are stored
   * or the timeout expires.
   *
   * @return true if all accepted writes were stored in time
   */
  public boolean drain(Duration timeout) {
    return components.drain(timeout);
  }

  /**
   * Stops the broker and flushes state that is only in memory. The store stays open. Idempotent.
   */
  @Override
  public void close() {
    if (components.close()) {
      try {
        threads.close();
      } catch (Exception e) {
        throw new IllegalStateException("failed to stop the broker's threads", e);
      }
    }
  }
}
