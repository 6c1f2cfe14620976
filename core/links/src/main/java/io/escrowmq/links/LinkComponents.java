package io.escrowmq.links;

import io.escrowmq.broker.BrokerCore;
import io.escrowmq.broker.LinkFeature;
import io.escrowmq.broker.OutboxComponents;
import io.escrowmq.broker.ReadComponents;
import io.escrowmq.broker.SendComponents;
import io.escrowmq.broker.devices.DeviceSupport;
import io.escrowmq.broker.outbox.RestoredMessageFinder;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.ByteBuffer;
import java.util.function.LongSupplier;

/** Creates and wires the components that serve the links of one broker. */
public final class LinkComponents {

  private final BrokerCore core;
  private final SendComponents sending;
  private final ReadComponents reading;
  private final DeviceSupport devices;
  private final LinkTables tables;
  private final LinkTopicChecks topicChecks;
  private final TargetQueueRules queueRules;

  private LinkComponents(
      BrokerCore core, SendComponents sending, ReadComponents reading, DeviceSupport devices) {
    this.core = core;
    this.sending = sending;
    this.reading = reading;
    this.devices = devices;
    this.tables = new LinkTables(core.storage(), core.audit());
    this.topicChecks = new LinkTopicChecks(core.topicManager(), reading.checks, reading.filters);
    this.queueRules = new TargetQueueRules(core.storage().log(), core.topicManager());
  }

  /** The {@link LinkFeature.Factory} of a broker with links. */
  public static LinkEngine newEngine(
      BrokerCore core,
      SendComponents sending,
      ReadComponents reading,
      DeviceSupport devices,
      OutboxComponents outboxes,
      RandomBytesSource random) {
    return new LinkComponents(core, sending, reading, devices)
        .engine(outboxes.restoredMessages, random);
  }

  private LinkEngine engine(RestoredMessageFinder restoredSenders, RandomBytesSource random) {
    LongSupplier randomIds = () -> ByteBuffer.wrap(random.bytes(Long.BYTES)).getLong();
    IncarnationLog incarnations =
        new IncarnationLog(
            core.storage(),
            core.runtime().time(),
            tables,
            core.shardHistory(),
            core.rewinds(),
            randomIds.getAsLong());
    RepeatDetector repeats =
        new RepeatDetector(
            core.storage().index(), topicChecks, core.recovery(), restoredSenders, incarnations);
    LinkSource source =
        new LinkSource(
            core.storage(),
            core.runtime().time(),
            core.admissionControl(),
            core.topicManager(),
            core.quotas().manager(),
            topicChecks,
            (peer, maxBytes) -> newAssembler(repeats, peer, maxBytes),
            incarnations,
            new OutboundTopics(
                core.settings(),
                core.storage(),
                core.topicManager(),
                core.registry().table(),
                core.offsets(),
                tables),
            WaitingRead.newWaiters(),
            new BatchMemoryLimiter(core.settings().limits().maxInFlightBytes()),
            new ReplayRequests());
    return new LinkEngine(
        core.settings(),
        core.storage(),
        core.runtime().time(),
        core.topicManager(),
        core.authority(),
        queueRules,
        tables,
        topicChecks,
        randomIds,
        source,
        new SiteRegistry(
            core.storage(), core.runtime().time(), tables, this::newReceiver, sending.senderDelays),
        this::newMigrationReceiver);
  }

  private BatchAssembler newAssembler(RepeatDetector repeats, LinkPeer peer, int maxBytes) {
    return new BatchAssembler(
        core.settings(),
        core.storage(),
        core.runtime().time(),
        core.topicManager(),
        reading.checks,
        core.quotas().manager(),
        tables,
        repeats,
        peer,
        maxBytes);
  }

  private LinkReceiver newReceiver(String site, String broker) {
    return new LinkReceiver(
        core.storage(),
        core.runtime().time(),
        core.topicManager(),
        sending.messageWriter,
        queueRules,
        tables,
        topicChecks,
        this::newWrite,
        site,
        broker);
  }

  private InboundWrite newWrite(LinkPeer peer) {
    return new InboundWrite(
        core.storage(),
        core.runtime().time(),
        core.admissionControl(),
        core.topicManager(),
        sending.admission,
        devices,
        core.quotas().manager(),
        queueRules,
        topicChecks,
        core.counters(),
        sending.delayHistories,
        peer);
  }

  private MigrationReceiver newMigrationReceiver() {
    return new MigrationReceiver(
        core.storage(),
        core.admissionControl(),
        core.topicManager(),
        core.registry().table(),
        core.offsets(),
        sending.messageWriter,
        tables,
        core.counters(),
        sending.delayHistories);
  }
}
