package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.Internal;

/**
 * A broker's services with permission checks for one caller. The broker's identity and principal
 * lookups are unchecked, because authentication depends on them. Thread-safe.
 */
@Internal
public final class CheckedBroker implements BrokerServices {

  private final BrokerServices unmetered;

  /** The services that count messages against the caller's quota. */
  private final BrokerServices broker;

  private final PermissionChecker permissionChecker;

  private CheckedBroker(BrokerServices broker, PermissionChecker permissionChecker) {
    this.unmetered = broker;
    this.broker = broker.quotaLimiter().chargedTo(permissionChecker.caller().userName(), broker);
    this.permissionChecker = permissionChecker;
  }

  /**
   * Returns the broker's services for a caller, or the broker itself if authentication is disabled.
   */
  public static BrokerServices of(BrokerServices broker, Caller caller) {
    return broker.authority().enforced()
        ? new CheckedBroker(broker, access(broker, caller))
        : broker;
  }

  /**
   * Returns the context for a protocol that identifies its callers: nothing is allowed until the
   * protocol names a caller. Returns the given context if authentication is disabled.
   */
  public static ProtocolContext context(ProtocolContext open) {
    BrokerServices broker = open.services();
    return broker.authority().enforced()
        ? new ProtocolContext(
            broker.as(Caller.NOBODY),
            new CheckedRoutes(open.routes(), access(broker, Caller.NOBODY)),
            open.time(),
            open.advertise(),
            open.devices())
        : open;
  }

  private static PermissionChecker access(BrokerServices broker, Caller caller) {
    return new PermissionChecker(
        broker.authority(), caller, Resource.cluster(broker.identity().cluster()));
  }

  @Override
  public BrokerServices as(Caller caller) {
    return new CheckedBroker(unmetered, permissionChecker.forCaller(caller));
  }

  @Override
  public BrokerIdentity identity() {
    return broker.identity();
  }

  @Override
  public boolean isNameServer() {
    return broker.isNameServer();
  }

  @Override
  public TopicServices topics() {
    return new CheckedTopics(broker, broker.topics(), permissionChecker);
  }

  @Override
  public SendServices sending() {
    return new CheckedSending(broker, permissionChecker);
  }

  @Override
  public ConsumeServices consuming() {
    return new CheckedConsuming(
        broker.consuming(),
        permissionChecker,
        new RetryOffsetGuard(broker.offsets(), permissionChecker));
  }

  @Override
  public GroupServices groups() {
    return new CheckedGroups(broker.groups(), permissionChecker);
  }

  @Override
  public OffsetServices offsets() {
    return new CheckedOffsets(broker.offsets(), permissionChecker);
  }

  @Override
  public StreamServices streams() {
    return new CheckedStreams(broker.streams(), permissionChecker);
  }

  @Override
  public LinkServices links() {
    return new CheckedLinks(broker.links(), permissionChecker);
  }

  @Override
  public OutboxServices outboxes() {
    return new CheckedOutboxes(broker, permissionChecker);
  }

  @Override
  public Operations operations() {
    return new CheckedOperations(broker, broker.operations(), permissionChecker);
  }

  @Override
  public Authority authority() {
    return new CheckedAuthority(broker.authority(), permissionChecker);
  }

  @Override
  public QuotaLimiter quotaLimiter() {
    return broker.quotaLimiter();
  }
}
