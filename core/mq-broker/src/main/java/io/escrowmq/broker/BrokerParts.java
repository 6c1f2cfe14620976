package io.escrowmq.broker;

import io.escrowmq.broker.consuming.Consuming;
import io.escrowmq.broker.devices.Devices;
import io.escrowmq.broker.filter.Filters;
import io.escrowmq.broker.intake.IntakeMessages;
import io.escrowmq.broker.intake.IntakeMover;
import io.escrowmq.broker.intake.Intakes;
import io.escrowmq.broker.letters.LetterDesk;
import io.escrowmq.broker.members.Groups;
import io.escrowmq.broker.members.StartOffsets;
import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.offsets.Offsets;
import io.escrowmq.broker.operating.BrokerOperations;
import io.escrowmq.broker.operating.Directory;
import io.escrowmq.broker.operating.OperatorDesk;
import io.escrowmq.broker.operating.RulesDesk;
import io.escrowmq.broker.operating.StoredModes;
import io.escrowmq.broker.operating.StoredValues;
import io.escrowmq.broker.pop.Popping;
import io.escrowmq.broker.pop.ReadSide;
import io.escrowmq.broker.runtime.AcknowledgeTimes;
import io.escrowmq.broker.runtime.ArrivalPoll;
import io.escrowmq.broker.runtime.Background;
import io.escrowmq.broker.runtime.Ids;
import io.escrowmq.broker.runtime.Inlet;
import io.escrowmq.broker.runtime.Rates;
import io.escrowmq.broker.sagas.SagaEngine;
import io.escrowmq.broker.sagas.SagaMail;
import io.escrowmq.broker.sagas.StoredSagaDesk;
import io.escrowmq.broker.sending.DelayedMessages;
import io.escrowmq.broker.sending.KeyedMessages;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.Redelivery;
import io.escrowmq.broker.sending.RepeatedSends;
import io.escrowmq.broker.sending.Replies;
import io.escrowmq.broker.sending.SendBacks;
import io.escrowmq.broker.sending.Sending;
import io.escrowmq.broker.sending.Transactions;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.streams.StreamEngine;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.broker.topics.Throttle;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.OperatorDecisions;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and wires the broker's components, once.
 */
final class BrokerParts {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerParts.class);
  private static final InetSocketAddress NOT_ADVERTISED =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final long DRAIN_LOOK_MS = 5;

  final BrokerCore core;
  final AtomicReference<BrokerIdentity> identity;
  final Sending sending;
  final Consuming consuming;
  final Groups groups;
  final Offsets offsets;
  final Operations operations;
  final Engines engines;
  final Devices devices;
  private final Housekeeping housekeeping;
  private final Rates rates;

  /** Null once the broker is closed. */
  private final AtomicReference<@Nullable Registration> arrivals = new AtomicReference<>(() -> {});

  /**
   * The engines that run sagas and stream applications.
   */
  record Engines(SagaEngine sagas, StreamEngine streams) {}

  BrokerParts(BrokerCore core) {
    this.core = core;
    BrokerSettings settings = core.settings();
    TimeSource time = core.background().time();
    identity =
        new AtomicReference<>(
            new BrokerIdentity(
                settings.cluster(), settings.name(), settings.region(), NOT_ADVERTISED));
    Encoder encoder = new Encoder(identity::get);
    MessageAdmission admission = admission(encoder, core.ids());
    AcknowledgeTimes acknowledged = core.counters().flow.acknowledged();
    Inlet inlet = new Inlet(core.storage(), core.gate(), acknowledged);
    DelayedMessages delayed =
        new DelayedMessages(inlet, core.ids(), core.delivery(), core.counters());
    SendBacks sendBacks = new SendBacks(time);
    Redelivery redelivery =
        new Redelivery(
            core.storage(),
            core.background(),
            new Redelivery.Parts(
                core.topics(), inlet, encoder, delayed, sendBacks, core.counters()),
            DeliveryTimes.by(settings),
            core.registry().table());
    Sending.Parts ways =
        new Sending.Parts(
            core.gate(),
            core.topics(),
            core.registry().table(),
            inlet,
            admission,
            core.ids(),
            core.delivery(),
            delayed,
            new KeyedMessages(admission, core.background(), inlet, delayed, core.counters()),
            new RepeatedSends(core.storage(), core.background(), core.ids(), core.counters()),
            new Transactions(core.coordinator(), core.gate(), core.checks(), acknowledged),
            redelivery,
            new Replies(core.registry().clients(), encoder, time, core.authority()),
            core.audit(),
            core.counters());
    sending = new Sending(ways, settings, core.coordinator().joint());
    Devices.Kept kept = new Devices.Kept(core.sessions(), core.ages());
    devices = new Devices(ways, sending, settings, core.background(), core.authority(), kept);
    ReadSide side = readSide(redelivery);
    consuming = consuming(side);
    StartOffsets startOffsets = new StartOffsets(core.storage(), side.checks(), core.offsets());
    groups = new Groups(core.registry(), core.topics(), side.filters(), startOffsets);
    offsets = new Offsets(core.storage(), core.topics(), core.offsets(), side.checks());
    rates = new Rates(core.counters(), time);
    engines = new Engines(new SagaEngine(sagaWorld()), streams(side, inlet, encoder, admission));
    operations = operations(side, inlet, encoder, sendBacks);
    housekeeping = new Housekeeping(core.background(), core.counters());
  }

  private MessageAdmission admission(Encoder encoder, Ids ids) {
    return new MessageAdmission(
        core.settings(), core.gate(), core.topics(), ids, encoder, core.background().time());
  }

  private ReadSide readSide(Redelivery redelivery) {
    Throttle throttle = new Throttle(core.background().time());
    return new ReadSide(
        core.storage(),
        core.background(),
        core.gate(),
        new ReadChecks(
            core.registry().table(),
            core.topics(),
            throttle,
            (group, topic) -> engines.streams().reads(group, topic)),
        new Filters(),
        core.offsets(),
        redelivery,
        core.counters());
  }

  private StreamEngine streams(
      ReadSide side, Inlet inlet, Encoder encoder, MessageAdmission admission) {
    return new StreamEngine(
        new StreamEngine.World(
            side,
            inlet,
            admission,
            groups,
            encoder,
            core.ids(),
            core.audit(),
            core.settings(),
            core.clock()));
  }

  private SagaEngine.World sagaWorld() {
    Encoder encoder = new Encoder(identity::get);
    SagaMail mail =
        new SagaMail(
            core.topics(), encoder, admission(encoder, core.ids()), core.background().time());
    return new SagaEngine.World(
        core.storage(),
        core.background(),
        core.gate(),
        mail,
        core.audit(),
        core.counters(),
        core.clock());
  }

  private Consuming consuming(ReadSide side) {
    StoredModes modes =
        new StoredModes(core.storage(), core.topics(), core.registry().table(), core.audit());
    Popping popping = new Popping(side, core.settings(), modes, core.ids().firstNumber());
    core.offsets().tell(popping);
    return new Consuming(side, core.registry(), popping, core.settings());
  }

  private Operations operations(ReadSide side, Inlet inlet, Encoder encoder, SendBacks sendBacks) {
    Directory directory =
        new Directory(
            core.registry(),
            core.topics(),
            core.offsets(),
            offsets,
            core.storage().escrow(),
            (group, moved) -> {
              sendBacks.forget(group);
              consuming.moved(group, moved);
            },
            engines.streams()::requireOrdinaryGroup);
    return new BrokerOperations(
        directory,
        new StoredValues(core.storage(), core.audit()),
        this::statistics,
        rates::all,
        desk(),
        new LetterDesk(side, core.registry(), inlet, core.audit(), encoder, directory),
        new StoredSagaDesk(engines.sagas(), sagaWorld(), core.settings().transactions().fourEyes()),
        engines.streams().desk(),
        devices.desk(),
        core.audit(),
        core.counters().flow,
        core.unread(),
        core.background().time().nowMs());
  }

  private OperatorDesk desk() {
    OperatorDecisions decisions =
        new OperatorDecisions(
            core.storage(),
            core.background().time(),
            core.coordinator(),
            core.settings().transactions().fourEyes());
    RulesDesk rules = new RulesDesk(core.coordinator().rules(), core.gate(), core.audit());
    return new OperatorDesk(core.coordinator(), decisions, rules, core.gate());
  }

  void start() {
    Background background = core.background();
    MessageLog log = core.storage().log();
    Registration waiting = log.onAppend((queue, _) -> appended(queue));
    Registration readers = core.storage().maintenance().readBy(core.unread());
    ArrivalPoll poll = new ArrivalPoll(log, background, this::waitedFor, this::appended);
    arrivals.set(() -> {
      waiting.close();
      readers.close();
      poll.close();
    });
    if (!core.storage().capabilities().contains(Capability.PUSH_NOTIFICATIONS)) {
      background.workers().execute(poll);
    }
    core.delivery().start();
    core.coordinator().start();
    engines.sagas().start();
    BrokerSettings settings = core.settings();
    housekeeping.every(
        settings.timings().memberScan().toMillis(), "expiring inactive clients", this::expire);
    housekeeping.every(Rates.SAMPLE_MS, "sampling the counters", this::sample);
    housekeeping.every(
        settings.timings().retention().toMillis(),
        "removing old messages",
        () -> core.retain(engines.sagas()));
    core.clock().start(core.storage());
    LOG.info(
        "broker {} of cluster {} serves {} topics and {} consumer groups",
        settings.name(),
        settings.cluster(),
        core.topics().count(),
        core.registry().table().count());
  }

  private void appended(QueueId queue) {
    consuming.appended(queue);
    engines.sagas().appended(queue);
    engines.streams().appended(queue);
    devices.appended(queue);
  }

  private Set<QueueId> waitedFor() {
    Set<QueueId> all = new HashSet<>(consuming.waitedFor());
    all.addAll(engines.sagas().waitedFor());
    all.addAll(engines.streams().waitedFor());
    all.addAll(devices.waitedFor());
    return all;
  }

  /**
   * Creates the component that moves rows from intake tables into queues. No table is registered yet.
   */
  Intakes intakes(Ids ids) {
    TimeSource time = core.background().time();
    Encoder encoder = new Encoder(identity::get);
    IntakeMessages messages =
        new IntakeMessages(core.settings(), core.topics(), encoder, admission(encoder, ids));
    return new Intakes(
        new IntakeMover.World(core.gate(), messages, core.delivery(), core.counters(), time));
  }

  Map<String, Long> statistics() {
    Map<String, Long> statistics = new TreeMap<>();
    core.addTo(statistics);
    consuming.addTo(statistics);
    engines.sagas().addTo(statistics);
    return statistics;
  }

  private void stopServing() {
    engines.sagas().close();
    core.gate().close();
    engines.streams().close();
    consuming.close();
  }

  boolean drain(Duration atMost) {
    stopServing();
    TimeSource time = core.background().time();
    long deadline = time.nanos() + atMost.toNanos();
    CountDownLatch never = new CountDownLatch(1);
    while (core.gate().busy() && time.nanos() < deadline) {
      try {
        boolean _ = never.await(DRAIN_LOOK_MS, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
    return !core.gate().busy();
  }

  /**
   * Returns true if this call closed the broker, or false if the broker was already closed.
   */
  boolean close() {
    Registration listening = arrivals.getAndSet(null);
    if (listening == null) {
      return false;
    }
    stopServing();
    listening.close();
    housekeeping.close();
    core.clock().close();
    core.delivery().close();
    // The remaining steps may block.
    core.coordinator().close();
    core.checks().close();
    core.offsets().close();
    return true;
  }

  private void sample() {
    rates.sample();
    core.counters().flow.sample();
  }

  private void expire() {
    groups.expire();
    consuming.expire();
  }
}
