package io.escrowmq.broker.links;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.devices.DeviceSupport;
import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.offsets.OffsetTable;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;

/** Creates and wires the components that serve the links of one broker. */
public final class LinkComponents {

  private final BrokerSettings settings;
  private final BlockStorage storage;
  private final TimeSource time;
  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topics;
  private final GroupTable groups;
  private final OffsetTable offsets;
  private final ReadChecks checks;
  private final MessageAdmission admission;
  private final MessageWriter messageWriter;
  private final DeviceSupport devices;
  private final Authority authority;
  private final QuotaLimiter quotas;
  private final RetentionClock retentionClock;
  private final BrokerCounters counters;
  private final LinkTables tables;
  private final LinkTopicChecks topicChecks;
  private final TargetQueueRules queueRules;

  public LinkComponents(
      BrokerSettings settings,
      BlockStorage storage,
      TimeSource time,
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      GroupTable groups,
      OffsetTable offsets,
      ReadChecks checks,
      FilterCompiler filters,
      MessageAdmission admission,
      MessageWriter messageWriter,
      DeviceSupport devices,
      Authority authority,
      QuotaLimiter quotas,
      RetentionClock retentionClock,
      StoredAuditLog audit,
      BrokerCounters counters) {
    this.settings = settings;
    this.storage = storage;
    this.time = time;
    this.admissionControl = admissionControl;
    this.topics = topics;
    this.groups = groups;
    this.offsets = offsets;
    this.checks = checks;
    this.admission = admission;
    this.messageWriter = messageWriter;
    this.devices = devices;
    this.authority = authority;
    this.quotas = quotas;
    this.retentionClock = retentionClock;
    this.counters = counters;
    this.tables = new LinkTables(storage, audit);
    this.topicChecks = new LinkTopicChecks(topics, checks, filters);
    this.queueRules = new TargetQueueRules(storage.log(), topics);
  }

  public LinkEngine newEngine(RandomBytesSource random) {
    LongSupplier randomIds = () -> ByteBuffer.wrap(random.bytes(Long.BYTES)).getLong();
    LinkSource source =
        new LinkSource(
            storage,
            time,
            admissionControl,
            topics,
            quotas,
            topicChecks,
            this::newAssembler,
            new IncarnationLog(storage, tables, randomIds.getAsLong()),
            new OutboundTopics(settings, storage, topics, groups, offsets, retentionClock, tables),
            WaitingRead.newWaiters(),
            new BatchMemoryLimiter(settings.limits().maxInFlightBytes()),
            new ReplayRequests());
    return new LinkEngine(
        settings,
        storage,
        time,
        topics,
        authority,
        queueRules,
        tables,
        topicChecks,
        randomIds,
        source,
        new SiteRegistry(storage, time, tables, this::newReceiver),
        this::newMigrationReceiver);
  }

  private BatchAssembler newAssembler(LinkPeer peer, int maxBytes) {
    return new BatchAssembler(
        settings, storage, time, topics, checks, quotas, retentionClock, tables, peer, maxBytes);
  }

  private LinkReceiver newReceiver(String site, String broker) {
    return new LinkReceiver(
        storage,
        time,
        topics,
        messageWriter,
        queueRules,
        tables,
        topicChecks,
        this::newWrite,
        site,
        broker);
  }

  private InboundWrite newWrite(LinkPeer peer) {
    return new InboundWrite(
        storage,
        time,
        admissionControl,
        topics,
        admission,
        devices,
        quotas,
        queueRules,
        topicChecks,
        counters,
        peer);
  }

  private MigrationReceiver newMigrationReceiver() {
    return new MigrationReceiver(
        storage, admissionControl, topics, groups, offsets, messageWriter, tables, counters);
  }
}
