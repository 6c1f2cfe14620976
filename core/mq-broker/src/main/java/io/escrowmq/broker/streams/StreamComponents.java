package io.escrowmq.broker.streams;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.outbox.RestoredMessageFinder;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.runtime.AppendWaiters;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.ClockMonitor;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.sending.DelayHistoryTable;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.storage.TimeSource;

/** Creates and wires the components that serve stream applications. */
public final class StreamComponents {

  public final StreamEngine engine;
  public final StreamDesk admin;
  public final RestoredTaskParker parker;
  public final StreamQuarantine quarantine;
  private final BrokerSettings settings;
  private final BlockStorage storage;
  private final InputQueues inputQueues;
  private final ApplicationRegistry registry;
  private final AppendWaiters<WaitingFetch> waiters = WaitingFetch.newWaiters();
  private final DelayHistoryTable delays;

  /** Loads the applications from the store. Blocks. */
  public StreamComponents(
      BrokerSettings settings,
      BlockStorage storage,
      TimeSource time,
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      GroupCursors offsets,
      ReadChecks checks,
      MessageAdmission admission,
      MessageWriter messageWriter,
      SendRequestEncoder encoder,
      IdGenerator ids,
      RedeliveryService redelivery,
      GroupServices membership,
      ClockMonitor clock,
      ShardHistory history,
      StoredAuditLog audit,
      BrokerCounters counters,
      DelayHistoryTable delays,
      RecoveryLog recovery,
      RestoredMessageFinder restoredMessages) {
    this.delays = delays;
    this.settings = settings;
    this.storage = storage;
    StreamTables tables = new StreamTables(storage);
    inputQueues = new InputQueues(storage, time, topics);
    registry =
        new ApplicationRegistry(
            settings,
            storage,
            time,
            admissionControl,
            topics,
            offsets,
            checks,
            admission,
            membership,
            tables,
            inputQueues,
            audit);
    parker = new RestoredTaskParker(tables, registry, waiters);
    quarantine =
        new StreamQuarantine(storage.log(), topics, recovery, restoredMessages, registry, waiters);
    engine =
        new StreamEngine(
            settings,
            storage,
            time,
            admissionControl,
            membership,
            tables,
            inputQueues,
            registry,
            delays,
            waiters,
            newEventReader(time, offsets, checks, ids, clock, history),
            new StreamCommitter(
                settings,
                storage,
                topics,
                offsets,
                admission,
                messageWriter,
                encoder,
                ids,
                redelivery,
                tables,
                counters));
    admin = newAdmin(time, admissionControl, offsets, tables, audit);
  }

  private StreamDesk newAdmin(
      TimeSource time,
      BrokerAdmissionControl admissionControl,
      GroupCursors offsets,
      StreamTables tables,
      StoredAuditLog audit) {
    return new BrokerStreamAdmin(
        settings,
        storage,
        time,
        admissionControl,
        offsets,
        tables,
        inputQueues,
        audit,
        registry,
        waiters);
  }

  private StreamEventReader newEventReader(
      TimeSource time,
      GroupCursors offsets,
      ReadChecks checks,
      IdGenerator ids,
      ClockMonitor clock,
      ShardHistory history) {
    return new StreamEventReader(
        storage,
        time,
        quarantine,
        offsets,
        checks,
        ids,
        clock,
        () -> new WriterWatermarks(settings, time, offsets, inputQueues, registry, delays),
        new PositionChecker(history),
        registry,
        waiters,
        new StoreFrontier(storage, time));
  }
}
