package io.escrowmq.node.names;

import io.escrowmq.broker.operating.BrokerOperations;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.access.CheckedBroker;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * The services of a broker under one of several names, restricted to that name's share of the
 * queues. Thread-safe.
 */
public final class NamedBroker implements BrokerServices {

  /** The time within which a tool sends an offset reset to every name. */
  private static final long RESET_COALESCE_MS = 1_000;

  private final BrokerServices broker;
  private final NamedTopics topics;
  private final NamedSendServices sending;
  private final NamedConsumeServices consuming;
  private final NamedGroups groups;
  private final NamedOffsets offsets;
  private final Operations operations;
  private volatile BrokerIdentity identity;

  private NamedBroker(
      BrokerServices broker, List<String> names, int index, OffsetResetCoalescer resets) {
    this.broker = broker;
    BrokerIdentity own = broker.identity();
    this.identity =
        new BrokerIdentity(own.cluster(), names.get(index), own.region(), own.address());
    QueueNumberMapping queueNumberMapping =
        new QueueNumberMapping(index, names.size(), () -> identity.address());
    this.topics = new NamedTopics(broker, queueNumberMapping, names);
    this.sending = new NamedSendServices(broker, queueNumberMapping);
    this.consuming = new NamedConsumeServices(broker, queueNumberMapping);
    this.groups = new NamedGroups(broker, queueNumberMapping);
    this.offsets = new NamedOffsets(broker, queueNumberMapping);
    this.operations = operations(broker.operations(), queueNumberMapping, resets);
  }

  /**
   * Returns the admin operations for one broker name. Statistics cover the whole broker; group data
   * covers only this name's queues.
   */
  private static Operations operations(
      Operations whole, QueueNumberMapping queueNumberMapping, OffsetResetCoalescer resets) {
    return new BrokerOperations(
        new NamedGroupDirectory(whole.groups(), queueNumberMapping, resets),
        whole.values(),
        whole::statistics,
        whole::rates,
        whole.transactionAdmin(),
        whole.messageAdmin(),
        whole.sagaAdmin(),
        whole.streamAdmin(),
        whole.jobs(),
        whole.deviceAdmin(),
        whole.quotas(),
        whole.auditLog(),
        whole.traffic(),
        whole.retention(),
        whole::isReady,
        whole.startedAtMs());
  }

  /** Creates one instance for each of at least two names. The first name is the broker's own. */
  public static List<NamedBroker> of(BrokerServices broker, List<String> names) {
    return of(
        broker, names, CompletableFuture.delayedExecutor(RESET_COALESCE_MS, TimeUnit.MILLISECONDS));
  }

  /** For tests: uses another delayed executor. */
  static List<NamedBroker> of(BrokerServices broker, List<String> names, Executor delayedExecutor) {
    OffsetResetCoalescer resets = new OffsetResetCoalescer(broker, names, delayedExecutor);
    List<NamedBroker> namedBrokers = new ArrayList<>();
    for (int index = 0; index < names.size(); index++) {
      namedBrokers.add(new NamedBroker(broker, names, index, resets));
    }
    return List.copyOf(namedBrokers);
  }

  /** Returns the routes of a broker with these names. */
  public static Routes routes(BrokerServices broker, List<NamedBroker> namedBrokers) {
    return new NamedRoutes(broker, namedBrokers);
  }

  /** Sets the address at which clients reach this name. */
  public void advertise(InetSocketAddress resolved) {
    identity = identity.at(resolved);
  }

  /** Sets the address at which the clients of a protocol reach this name. */
  public void advertise(String protocol, InetSocketAddress resolved) {
    identity = identity.with(protocol, resolved);
  }

  @Override
  public BrokerIdentity identity() {
    return identity;
  }

  @Override
  public TopicServices topics() {
    return topics;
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
    return groups;
  }

  @Override
  public OffsetServices offsets() {
    return offsets;
  }

  /** The same for every name, because stream instances use the broker's own queue numbers. */
  @Override
  public StreamServices streams() {
    return broker.streams();
  }

  @Override
  public LinkServices links() {
    return broker.links();
  }

  @Override
  public Operations operations() {
    return operations;
  }

  @Override
  public Authority authority() {
    return broker.authority();
  }

  @Override
  public BrokerServices as(Caller caller) {
    return CheckedBroker.of(this, caller);
  }

  @Override
  public QuotaLimiter quotaLimiter() {
    return broker.quotaLimiter();
  }
}
