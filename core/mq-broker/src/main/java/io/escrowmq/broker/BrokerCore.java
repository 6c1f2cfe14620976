package io.escrowmq.broker;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.devices.SessionDesk;
import io.escrowmq.broker.letters.ResendRetention;
import io.escrowmq.broker.members.Clients;
import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.members.Groups;
import io.escrowmq.broker.members.ProducerGroups;
import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.offsets.OffsetTable;
import io.escrowmq.broker.operating.StoredAuthority;
import io.escrowmq.broker.retention.TopicRetention;
import io.escrowmq.broker.retention.UnreadMessages;
import io.escrowmq.broker.runtime.Background;
import io.escrowmq.broker.runtime.ClockWatch;
import io.escrowmq.broker.runtime.Counters;
import io.escrowmq.broker.runtime.Gate;
import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.broker.sagas.SagaEngine;
import io.escrowmq.broker.sending.DelayCorrection;
import io.escrowmq.broker.sending.DelayedDelivery;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TransactionRules;
import io.escrowmq.broker.topics.GroupTable;
import io.escrowmq.broker.topics.Topics;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.ExternalChecks;
import io.escrowmq.tx.Randomness;
import io.escrowmq.tx.TransactionCoordinator;
import io.escrowmq.tx.requests.TransactionEvent;
import java.util.Map;

/**
 * The components that the broker's features share.
 */
record BrokerCore(
    BrokerSettings settings,
    Background background,
    Ids ids,
    Storage storage,
    StoredAuditLog audit,
    Gate gate,
    Counters counters,
    Topics topics,
    Groups.Registry registry,
    OffsetTable offsets,
    DelayedDelivery delivery,
    TransactionCoordinator coordinator,
    ExternalChecks checks,
    Authority authority,
    ClockWatch clock,
    RetentionClock ages,
    SessionDesk sessions,
    UnreadMessages unread) {

  /**
   * Creates the components and loads their state from the store. Blocks.
   */
  static BrokerCore over(
      BrokerSettings settings, Storage storage, Background background, Randomness random) {
    TimeSource time = background.time();
    Ids ids = new Ids(random);
    StoredAuditLog audit = new StoredAuditLog(storage, time, ids.firstNumber());
    TransactionRules rules = settings.transactions();
    Authority authority =
        new StoredAuthority(storage, settings.security(), rules.fourEyes().required(), audit);
    Counters counters = new Counters(time);
    GroupTable table = new GroupTable(storage, time, settings.topics(), audit);
    Topics topics = new Topics(storage, settings, table::contains, audit);
    Groups.Registry registry = registry(settings, table, background, ids, authority);
    DelayedDelivery delivery = new DelayedDelivery(storage, background, counters);
    DelayCorrection correction =
        new DelayCorrection(storage, background, delivery, DeliveryTimes.by(settings), table);
    ExternalChecks checks = new ExternalChecks(rules.external().get(), registry.producers(), time);
    TransactionCoordinator coordinator =
        TransactionCoordinator.open(
            storage,
            time,
            random,
            rules.policy(),
            checks,
            event -> heard(event, counters, delivery, correction));
    checks.decideWith(coordinator::end);
    registry.producers().onArrival(coordinator::memberArrived);
    OffsetTable offsets =
        new OffsetTable(
            storage, background, counters, settings.timings().offsetFlush().toMillis(), audit);
    RetentionClock ages = agesIn(storage, time);
    SessionDesk sessions = new SessionDesk(audit);
    return new BrokerCore(
        settings,
        background,
        ids,
        storage,
        audit,
        new Gate(settings.limits().maxInFlightBytes(), counters),
        counters,
        topics,
        registry,
        offsets,
        delivery,
        coordinator,
        checks,
        authority,
        clock(background, coordinator, correction),
        ages,
        sessions,
        new UnreadMessages(
            storage,
            ages,
            topics,
            registry,
            offsets,
            sessions::readUntil,
            settings,
            counters,
            time));
  }

  private static Groups.Registry registry(
      BrokerSettings settings,
      GroupTable table,
      Background background,
      Ids ids,
      Authority authority) {
    TimeSource time = background.time();
    return new Groups.Registry(
        table,
        new Clients(time, settings.timings().memberTimeout()),
        new ConsumerGroups(table::notifies, background),
        new ProducerGroups(time, ids, settings.transactions().questionsPerConnection(), authority));
  }

  private static void heard(
      TransactionEvent event,
      Counters counters,
      DelayedDelivery delivery,
      DelayCorrection correction) {
    switch (event) {
      case TransactionEvent.Decided it -> counters.decisionTimes.add(it.openMs());
      case TransactionEvent.Scheduled it -> {
        delivery.expect(it.id(), it.visibleAtMs());
        correction.committed(it.id());
      }
    }
  }

  private static ClockWatch clock(
      Background background, TransactionCoordinator coordinator, DelayCorrection correction) {
    return new ClockWatch(
        background,
        step -> {
          coordinator.clockPutBack(step);
          correction.correct(step);
        });
  }

  /**
   * Adds the statistics that do not depend on the consume path.
   */
  void addTo(Map<String, Long> statistics) {
    counters.addTo(statistics);
    counters.flow.acknowledged().addTo(statistics);
    counters.decisionTimes.addTo(statistics);
    statistics.put("in-flight-bytes", gate.inFlightBytes());
    statistics.put("topics", (long) topics.count());
    statistics.put("consumer-groups", (long) registry.table().count());
    statistics.put("clients", registry.clients().count());
    statistics.put("consumers", registry.consumers().count());
    statistics.put("shared-client-ids", registry.consumers().sharedIdCount());
    statistics.put("producers", registry.producers().count());
    try {
      statistics.putAll(coordinator.statistics());
    } catch (StorageException e) {
      // The store's health check reports the cause, and the other statistics are still useful.
      counters.backgroundErrors.increment();
    }
  }

  /**
   * Returns the engine's retention clock, or creates a clock if the engine has none.
   */
  private static RetentionClock agesIn(Storage storage, TimeSource time) {
    return storage
        .maintenance()
        .clock()
        .orElseGet(() -> new RetentionClock(time, 0, storage.tables(), storage::write));
  }

  /**
   * Deletes data whose retention has expired. Blocks.
   */
  void retain(SagaEngine sagas) {
    if (storage.maintenance().clock().isEmpty()) {
      ages.look();
      if (!clock.tellsAges()) {
        return;
      }
    }
    // Topic retention runs first, so that the store can reclaim the freed space in the same pass.
    new TopicRetention(storage, topics, ages, unread).run();
    storage.maintenance().retain();
    new ResendRetention(storage).run();
    audit.forget(ages.storedBefore(settings.security().auditRetention()));
    unread.tidy();
    sagas.forget(ages.storedBefore(SagaEngine.KEPT));
  }
}
