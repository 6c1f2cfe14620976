package io.escrowmq.node.names;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.admin.BrokerOperations;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.OutboxServices;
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
import java.util.concurrent.atomic.AtomicReference;

/**
 * A view of a broker under one of several broker names. The view contains only the queues that
 * belong to that name; see {@link QueueNumberMapping}. Thread-safe.
 *
 * @param advertised the name and its addresses, which are filled in as listeners are bound
 * @param streams the same for every broker name, because stream applications use the broker's
 *     internal queue numbers
 */
public record NamedBroker(
    AtomicReference<BrokerIdentity> advertised,
    TopicServices topics,
    SendServices sending,
    ConsumeServices consuming,
    GroupServices groups,
    OffsetServices offsets,
    Operations operations,
    StreamServices streams,
    LinkServices links,
    OutboxServices outboxes,
    Authority authority,
    QuotaLimiter quotaLimiter)
    implements BrokerServices {

  /**
   * How long an offset reset waits for the same reset under the other broker names; see {@link
   * OffsetResetCoalescer}.
   */
  private static final long RESET_COALESCE_MS = 1_000;

  private static NamedBroker create(
      BrokerServices broker, List<String> names, int index, OffsetResetCoalescer resets) {
    BrokerIdentity own = broker.identity();
    AtomicReference<BrokerIdentity> advertised =
        new AtomicReference<>(
            new BrokerIdentity(own.cluster(), names.get(index), own.region(), own.address()));
    QueueNumberMapping mapping =
        new QueueNumberMapping(index, names.size(), () -> advertised.get().address());
    NamedSendServices sending = new NamedSendServices(broker, mapping);
    return new NamedBroker(
        advertised,
        new NamedTopics(broker, mapping, names),
        sending,
        new NamedConsumeServices(broker, mapping),
        new NamedGroups(broker, mapping),
        new NamedOffsets(broker, mapping),
        operations(broker, mapping, resets),
        broker.streams(),
        broker.links(),
        new NamedOutboxes(broker.outboxes(), sending, index),
        broker.authority(),
        broker.quotaLimiter());
  }

  /**
   * Returns the admin operations for one broker name. Statistics cover the whole broker; group data
   * covers only this name's queues.
   */
  private static Operations operations(
      BrokerServices broker, QueueNumberMapping queueNumberMapping, OffsetResetCoalescer resets) {
    Operations whole = broker.operations();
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
        BrokerAdmin.of(broker),
        whole.retention(),
        whole::isReady,
        whole.startedAtMs());
  }

  /** Creates one instance for each of at least two names. The first name is the broker's own. */
  public static List<NamedBroker> of(BrokerServices broker, List<String> names) {
    return of(
        broker, names, CompletableFuture.delayedExecutor(RESET_COALESCE_MS, TimeUnit.MILLISECONDS));
  }

  /**
   * Like {@link #of(BrokerServices, List)}, with the executor that delays offset resets, for tests.
   */
  static List<NamedBroker> of(BrokerServices broker, List<String> names, Executor delayedExecutor) {
    OffsetResetCoalescer resets = new OffsetResetCoalescer(broker, names, delayedExecutor);
    List<NamedBroker> namedBrokers = new ArrayList<>();
    for (int index = 0; index < names.size(); index++) {
      namedBrokers.add(create(broker, names, index, resets));
    }
    return List.copyOf(namedBrokers);
  }

  /** Returns the routes of a broker with these names. */
  public static Routes routes(BrokerServices broker, List<NamedBroker> namedBrokers) {
    return new NamedRoutes(broker, namedBrokers.stream().map(Routes::ofOne).toList());
  }

  /** Sets the address at which clients reach the listener of this broker name. */
  public void advertise(InetSocketAddress resolved) {
    advertised.set(identity().at(resolved));
  }

  /** Sets the address at which the clients of a protocol reach this broker name. */
  public void advertise(String protocol, InetSocketAddress resolved) {
    advertised.set(identity().with(protocol, resolved));
  }

  @Override
  public BrokerIdentity identity() {
    return advertised.get();
  }

  @Override
  public BrokerServices as(Caller caller) {
    return CheckedBroker.of(this, caller);
  }
}
