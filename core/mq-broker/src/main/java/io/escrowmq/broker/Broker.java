package io.escrowmq.broker;

import io.escrowmq.broker.intake.IntakeTopics;
import io.escrowmq.broker.intake.Intakes;
import io.escrowmq.broker.intake.RelayedIntake;
import io.escrowmq.broker.runtime.Background;
import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.broker.runtime.Scheduler;
import io.escrowmq.broker.runtime.ThreadScheduler;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.access.CheckedBroker;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.Randomness;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running broker over an open store. Thread-safe. Whoever starts it closes it, and closes the
 * store after that.
 */
public final class Broker implements BrokerServices, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

  /** For what is done in the background to end; then, for what was told to stop. */
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private final BrokerParts parts;
  private final AutoCloseable threads;
  private final Intakes intakes;

  private Broker(BrokerParts parts, AutoCloseable threads, Intakes intakes) {
    this.parts = parts;
    this.intakes = intakes;
    this.threads = threads;
  }

  /**
   * Loads topics and groups and begins to serve; blocks for the loading.
   *
   * @throws io.escrowmq.spi.storage.StorageException if the store cannot be read
   */
  public static Broker start(BrokerSettings settings, Storage storage, TimeSource time) {
    return start(settings, storage, time, new ThreadScheduler());
  }

  /** The same with timers of the caller's choice, which the broker closes. */
  public static Broker start(
      BrokerSettings settings, Storage storage, TimeSource time, Scheduler scheduler) {
    ExecutorService workers =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("broker-", 0).factory());
    AutoCloseable threads =
        () -> {
          scheduler.close();
          end(workers);
        };
    try {
      return start(settings, storage, new Background(time, scheduler, workers), threads);
    } catch (RuntimeException e) {
      scheduler.close();
      workers.shutdownNow();
      throw e;
    }
  }

  /**
   * Ends them without waiting for ever: the store may never answer, or answer another server only.
   */
  private static void end(ExecutorService workers) throws InterruptedException {
    workers.shutdown();
    if (!workers.awaitTermination(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)) {
      int _ = workers.shutdownNow().size();
      if (!workers.awaitTermination(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("something that the broker did in the background hangs and is left to itself");
      }
    }
  }

  /** For tests: with threads and timers of the caller. */
  public static Broker start(
      BrokerSettings settings, Storage storage, Background background, AutoCloseable threads) {
    BrokerParts parts =
        new BrokerParts(BrokerCore.over(settings, storage, background, Randomness.system()));
    parts.start();
    Intakes intakes = parts.intakes(new Ids(Randomness.system()));
    return new Broker(parts, threads, intakes);
  }

  /**
   * Says under which address clients reach this broker. It becomes part of routes and message ids.
   *
   * @param address resolved
   */
  public void advertise(InetSocketAddress address) {
    parts.identity.updateAndGet(known -> known.at(resolved(address)));
  }

  /**
   * Says under which address the clients of a protocol reach this broker. Routes for them tell it.
   *
   * @param protocol its id
   * @param address resolved
   */
  public void advertise(String protocol, InetSocketAddress address) {
    parts.identity.updateAndGet(known -> known.with(protocol, resolved(address)));
  }

  private static InetSocketAddress resolved(InetSocketAddress address) {
    if (address.isUnresolved()) {
      throw new IllegalArgumentException("the advertised address must be resolved: " + address);
    }
    return address;
  }

  /**
   * Makes serving depend on something outside, such as a lease: while it is false, sends, pulls,
   * locks and decisions are refused as not serving. Asked by every request, so it must be quick.
   */
  public void serveWhile(BooleanSupplier condition) {
    parts.core.gate().serveWhile(condition);
  }

  /**
   * Takes over a table in the store's own database in which applications leave messages. {@link
   * #startMoving} begins to move them into queues. The broker closes the table.
   *
   * @param name for people
   * @param topics to which its messages may go; rows for others are put aside
   * @throws io.escrowmq.spi.storage.StorageException.Unavailable if an administrator has to do
   *     something before the table can be used: the remedy says what
   */
  public void moveFrom(String name, StoreIntake table, IntakeTopics topics) {
    intakes.add(name, table, topics);
  }

  /** The same for a table in another database. */
  public void moveFrom(String name, ForeignIntake table, IntakeTopics topics) {
    intakes.add(
        name,
        new RelayedIntake(parts.core.storage(), table, parts.core.background().time()),
        topics);
  }

  /** The name by which other databases know this broker's store. */
  public String storeName() {
    return RelayedIntake.nameOf(parts.core.storage(), Randomness.system());
  }

  /** Begins to move what applications left. Once, when clients can reach the broker. */
  public void startMoving() {
    intakes.start();
  }

  /** What protocols for devices need beside the usual services. */
  public DeviceServices devices() {
    return parts.devices.with(this);
  }

  @Override
  public BrokerIdentity identity() {
    return parts.identity.get();
  }

  @Override
  public TopicServices topics() {
    return parts.core.topics();
  }

  @Override
  public SendServices sending() {
    return parts.sending;
  }

  @Override
  public ConsumeServices consuming() {
    return parts.consuming;
  }

  @Override
  public GroupServices groups() {
    return parts.groups;
  }

  @Override
  public OffsetServices offsets() {
    return parts.offsets;
  }

  @Override
  public StreamServices streams() {
    return parts.engines.streams();
  }

  @Override
  public Operations operations() {
    return parts.operations;
  }

  @Override
  public Authority authority() {
    return parts.core.authority();
  }

  @Override
  public BrokerServices as(Caller caller) {
    return CheckedBroker.of(this, caller);
  }

  /**
   * Gauges and counters by name (kebab-case, unit last), for metrics. Reads the store; what it does
   * not give is left out.
   */
  public Map<String, Long> statistics() {
    Map<String, Long> statistics = parts.statistics();
    intakes.addTo(statistics);
    return statistics;
  }

  /**
   * Refuses new requests, answers waiting pulls, and returns when everything accepted is stored or
   * the time is over.
   *
   * @return true if everything accepted was stored in time
   */
  public boolean drain(Duration atMost) {
    intakes.close();
    return parts.drain(atMost);
  }

  /** Stops everything, writes what is only in memory. The store stays open. Idempotent. */
  @Override
  public void close() {
    intakes.close();
    if (parts.close()) {
      try {
        threads.close();
      } catch (Exception e) {
        throw new IllegalStateException("the broker's threads do not end", e);
      }
    }
  }
}
