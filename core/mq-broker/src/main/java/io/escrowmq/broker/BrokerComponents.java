package io.escrowmq.broker;

import io.escrowmq.broker.consuming.PullService;
import io.escrowmq.broker.devices.DeviceSupport;
import io.escrowmq.broker.filter.FilterCompiler;
import io.escrowmq.broker.intake.IntakeManager;
import io.escrowmq.broker.intake.IntakeMover;
import io.escrowmq.broker.intake.IntakeRowConverter;
import io.escrowmq.broker.letters.BrokerMessageAdmin;
import io.escrowmq.broker.links.LinkDependencies;
import io.escrowmq.broker.links.LinkEngine;
import io.escrowmq.broker.links.TargetQueueRules;
import io.escrowmq.broker.members.DeliveryTracker;
import io.escrowmq.broker.members.MembershipService;
import io.escrowmq.broker.messages.DeliveryTimes;
import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.offsets.BrokerOffsetService;
import io.escrowmq.broker.offsets.DeliveryHorizon;
import io.escrowmq.broker.offsets.StartOffsets;
import io.escrowmq.broker.operating.BrokerGroupDirectory;
import io.escrowmq.broker.operating.BrokerOperations;
import io.escrowmq.broker.operating.BrokerTransactionAdmin;
import io.escrowmq.broker.operating.CheckRulesAdmin;
import io.escrowmq.broker.operating.StoredRequestModes;
import io.escrowmq.broker.operating.StoredValues;
import io.escrowmq.broker.operating.UserTable;
import io.escrowmq.broker.outbox.OutboxService;
import io.escrowmq.broker.outbox.RelayRegistry;
import io.escrowmq.broker.pop.PopService;
import io.escrowmq.broker.pop.ReadContext;
import io.escrowmq.broker.retention.TopicCleaner;
import io.escrowmq.broker.runtime.AckLatencyHistogram;
import io.escrowmq.broker.runtime.AppendPoller;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.CounterRates;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.sagas.SagaEngine;
import io.escrowmq.broker.sagas.SagaMessageEncoder;
import io.escrowmq.broker.sending.DelayedMessageCanceller;
import io.escrowmq.broker.sending.DelayedMessageWriter;
import io.escrowmq.broker.sending.IdempotentMessageWriter;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.RedeliveryService;
import io.escrowmq.broker.sending.ReplyForwarder;
import io.escrowmq.broker.sending.SendBackDeduplicator;
import io.escrowmq.broker.sending.SendDeduplicator;
import io.escrowmq.broker.sending.SendService;
import io.escrowmq.broker.sending.TransactionService;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.streams.StreamEngine;
import io.escrowmq.broker.topics.GroupRateLimiter;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.Operations;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.OperatorDecisions;
import io.escrowmq.tx.RandomBytesSource;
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

/** Creates and wires the components of one broker. */
final class BrokerComponents {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerComponents.class);
  private static final InetSocketAddress NOT_ADVERTISED =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final long DRAIN_POLL_MS = 5;

  final BrokerCore core;
  final AtomicReference<BrokerIdentity> identity;
  final SendService sendService;
  final PullService pullService;
  final MembershipService membershipService;
  final BrokerOffsetService offsetService;
  final Operations operations;
  final Engines engines;
  final DeviceSupport deviceSupport;
  private final PeriodicTaskRunner periodicTaskRunner;
  private final CounterRates rates;

  /**
   * Removes the append listener, the retention registration and the poller when closed. Null once
   * the broker is closed.
   */
  private final AtomicReference<@Nullable Registration> registrations =
      new AtomicReference<>(() -> {});

  /** The engines that run sagas, stream applications, links, outboxes and the cleanup of topics. */
  record Engines(
      SagaEngine sagas,
      StreamEngine streams,
      TopicCleaner cleaner,
      LinkEngine links,
      OutboxService outboxes) {}

  BrokerComponents(BrokerCore core, RandomBytesSource random) {
    this.core = core;
    BrokerSettings settings = core.settings();
    TimeSource time = core.runtime().time();
    identity =
        new AtomicReference<>(
            new BrokerIdentity(
                settings.cluster(), settings.name(), settings.region(), NOT_ADVERTISED));
    SendService.Dependencies sending = sendDependencies();
    ReadContext readContext = createReadContext(sending.redelivery());
    sendService = new SendService(sending, settings, core.coordinator().multiMessage());
    deviceSupport =
        new DeviceSupport(
            sending,
            settings,
            readContext,
            core.authority(),
            core.deviceAdmin(),
            core.retentionClock());
    pullService = createPullService(readContext);
    core.offsets().setListener(pullService.changes());
    membershipService =
        new MembershipService(
            core.registry(),
            core.topicManager(),
            readContext.filters(),
            readContext.startOffsets());
    offsetService = createOffsetService(readContext);
    rates = new CounterRates(core.counters(), time);
    LinkEngine links = links(readContext, sending, random);
    engines =
        new Engines(
            sagas(sending.admission()),
            streams(readContext, sending),
            core.newTopicCleaner(links.withUncopiedMessages(core.unread())),
            links,
            outboxes(sending));
    operations = operations(readContext, sending);
    core.topicManager()
        .changes()
        .setReports(operations.groups().progress(), core.unread(), core.storage()::countFrom);
    periodicTaskRunner = new PeriodicTaskRunner(core.runtime(), core.counters());
  }

  private BrokerOffsetService createOffsetService(ReadContext readContext) {
    return new BrokerOffsetService(
        core.storage(),
        core.topicManager(),
        core.offsets(),
        readContext.checks(),
        core.rewinds().guard(),
        readContext.startOffsets(),
        new DeliveryHorizon(
            core.storage(), core.topicManager(), core.offsets(), readContext.time()));
  }

  private SendService.Dependencies sendDependencies() {
    MessageAdmission admission = admission(core.idGenerator());
    AckLatencyHistogram acknowledged = core.counters().flow.acknowledged();
    MessageWriter messageWriter =
        new MessageWriter(core.storage(), core.admissionControl(), acknowledged);
    DelayedMessageWriter delayed =
        new DelayedMessageWriter(messageWriter, core.idGenerator(), core.counters());
    RedeliveryService redeliveryService =
        new RedeliveryService(
            core.runtime(),
            core.topicManager(),
            core.registry().table(),
            messageWriter,
            encoder(),
            delayed,
            new SendBackDeduplicator(core.runtime().time()),
            DeliveryTimes.by(core.settings()),
            core.counters());
    return new SendService.Dependencies(
        core.admissionControl(),
        core.topicManager(),
        core.registry().table(),
        messageWriter,
        admission,
        core.idGenerator(),
        delayed,
        new DelayedMessageCanceller(
            messageWriter, core.runtime().workers(), core.audit(), core.counters()),
        new IdempotentMessageWriter(
            admission, core.runtime(), messageWriter, delayed, core.counters()),
        new SendDeduplicator(core.storage(), core.runtime(), core.idGenerator(), core.counters()),
        new TransactionService(
            core.coordinator(), core.admissionControl(), core.checks(), acknowledged),
        redeliveryService,
        new ReplyForwarder(
            core.registry().clients(), encoder(), core.runtime().time(), core.authority()),
        core.audit(),
        core.counters());
  }

  private SendRequestEncoder encoder() {
    return new SendRequestEncoder(identity::get);
  }

  private MessageAdmission admission(IdGenerator idGenerator) {
    return new MessageAdmission(
        core.settings(),
        core.admissionControl(),
        core.topicManager(),
        idGenerator,
        encoder(),
        core.runtime().time());
  }

  private ReadContext createReadContext(RedeliveryService redeliveryService) {
    GroupRateLimiter groupRateLimiter = new GroupRateLimiter(core.runtime().time());
    ReadChecks checks =
        new ReadChecks(
            core.registry().table(),
            core.topicManager(),
            groupRateLimiter,
            (group, topic) -> engines.streams().reads(group, topic));
    TimeSource time = core.runtime().time();
    return new ReadContext(
        core.storage(),
        core.runtime(),
        core.admissionControl(),
        checks,
        new FilterCompiler(),
        core.offsets(),
        new StartOffsets(core.storage(), checks, core.offsets(), core.rewinds().guard(), time),
        new DeliveryTracker(time),
        redeliveryService,
        core.counters());
  }

  private StreamEngine streams(ReadContext readContext, SendService.Dependencies sending) {
    return new StreamEngine(
        new StreamEngine.Dependencies(
            readContext,
            sending.messageWriter(),
            sending.admission(),
            membershipService,
            encoder(),
            core.idGenerator(),
            core.audit(),
            core.settings(),
            core.clock()));
  }

  private LinkEngine links(
      ReadContext readContext, SendService.Dependencies sending, RandomBytesSource random) {
    return new LinkEngine(
        new LinkDependencies(
            core.settings(),
            readContext,
            sending,
            deviceSupport,
            core.authority(),
            core.quotas().manager(),
            core.retentionClock(),
            new TargetQueueRules(core.storage().log(), core.topicManager())),
        random);
  }

  private OutboxService outboxes(SendService.Dependencies sending) {
    return new OutboxService(
        sending.messageWriter(),
        sending.admission(),
        core.counters(),
        core.runtime(),
        new RelayRegistry(core.storage(), core.audit(), core.runtime().time()));
  }

  private SagaEngine sagas(MessageAdmission admission) {
    SagaMessageEncoder sagaEncoder =
        new SagaMessageEncoder(core.topicManager(), encoder(), admission, core.runtime().time());
    return new SagaEngine(
        new SagaEngine.Dependencies(
            core.storage(),
            core.runtime(),
            core.admissionControl(),
            sagaEncoder,
            core.audit(),
            core.counters()));
  }

  private PullService createPullService(ReadContext readContext) {
    StoredRequestModes modes =
        new StoredRequestModes(
            core.storage(), core.topicManager(), core.registry().table(), core.audit());
    PopService popService =
        new PopService(
            readContext,
            core.settings(),
            modes,
            core.registry().consumers().modes(),
            core.idGenerator().firstNumber());
    return new PullService(
        readContext, core.registry(), popService, core.settings(), core.rewinds().guard());
  }

  private Operations operations(ReadContext readContext, SendService.Dependencies sending) {
    BrokerGroupDirectory directory =
        new BrokerGroupDirectory(
            core.registry(),
            core.topicManager(),
            core.offsets(),
            offsetService,
            core.storage().escrow(),
            readContext,
            pullService,
            engines.streams()::requireNotStreamGroup);
    return new BrokerOperations(
        directory,
        new StoredValues(core.storage(), core.audit()),
        this::statistics,
        rates::all,
        transactionAdmin(),
        new BrokerMessageAdmin(readContext, core.registry(), sending, encoder(), directory),
        engines.sagas().admin(core.settings().transactions().fourEyes()),
        engines.streams().admin(),
        core.authority().jobTable(),
        core.deviceAdmin(),
        core.quotas(),
        core.audit(),
        core.counters().flow,
        core.history(),
        core.unread(),
        this::isReady,
        core.runtime().time().nowMs());
  }

  private boolean isReady() {
    StorageHealth health = core.storage().maintenance().health();
    return health.writable() || health.state() == StorageHealth.State.FULL;
  }

  private BrokerTransactionAdmin transactionAdmin() {
    OperatorDecisions decisions =
        new OperatorDecisions(
            core.storage(),
            core.runtime().time(),
            core.coordinator(),
            core.settings().transactions().fourEyes());
    CheckRulesAdmin rules =
        new CheckRulesAdmin(core.coordinator().rules(), core.admissionControl(), core.audit());
    return new BrokerTransactionAdmin(
        core.coordinator(), decisions, rules, core.admissionControl(), core.authority());
  }

  void start() {
    engines.links().start();
    BrokerRuntime runtime = core.runtime();
    MessageLog log = core.storage().log();
    Registration waiting = log.onAppend((queue, _) -> appended(queue));
    core.unread().recordInterruptedDeletions();
    Registration readers =
        engines.cleaner().start(engines.links().withUncopiedMessages(core.unread()));
    AppendPoller poll = new AppendPoller(log, runtime, this::watchedQueues, this::appended);
    registrations.set(() -> {
      waiting.close();
      readers.close();
      poll.close();
    });
    if (!core.storage().capabilities().contains(Capability.PUSH_NOTIFICATIONS)) {
      runtime.workers().execute(poll);
    }

    core.delivery().start();
    core.coordinator().recordSpansWith(runtime.spans());
    engines.sagas().start();
    BrokerSettings settings = core.settings();
    periodicTaskRunner.every(
        settings.timings().memberScan().toMillis(), "scanning the clients", this::scanClients);
    periodicTaskRunner.every(CounterRates.SAMPLE_MS, "sampling the counters", this::sample);
    periodicTaskRunner.every(
        settings.timings().retention().toMillis(),
        "removing old messages",
        () -> core.applyRetention(engines.cleaner(), engines.sagas()));
    periodicTaskRunner.nowAndEvery(
        UserTable.KEY_CHECK_INTERVAL_MS,
        "encrypting users' secrets",
        core.authority().userTable()::applyKeys);
    core.clock().start(core.storage());
    LOG.info(
        "broker {} of cluster {} serves {} topics and {} consumer groups",
        settings.name(),
        settings.cluster(),
        core.topicManager().count(),
        core.registry().table().count());
  }

  private void appended(QueueId queue) {
    pullService.appended(queue);
    engines.sagas().appended(queue);
    engines.streams().appended(queue);
    engines.links().appended(queue);
    deviceSupport.appended(queue);
  }

  private Set<QueueId> watchedQueues() {
    Set<QueueId> all = new HashSet<>(pullService.watchedQueues());
    all.addAll(engines.sagas().watchedQueues());
    all.addAll(engines.streams().watchedQueues());
    all.addAll(engines.links().watchedQueues());
    all.addAll(deviceSupport.watchedQueues());
    return all;
  }

  /**
   * Creates the component that moves rows from intake tables into queues. No table is registered
   * yet.
   */
  IntakeManager intakes(IdGenerator idGenerator) {
    TimeSource time = core.runtime().time();
    IntakeRowConverter messages =
        new IntakeRowConverter(
            core.settings(), core.topicManager(), encoder(), admission(idGenerator));
    return new IntakeManager(
        new IntakeMover.Dependencies(
            core.admissionControl(), messages, core.writes(), core.counters(), time));
  }

  Map<String, Long> statistics() {
    Map<String, Long> statistics = new TreeMap<>();
    core.addTo(statistics);
    engines.cleaner().addTo(statistics);
    pullService.addTo(statistics);
    deviceSupport.addTo(statistics);
    engines.sagas().addTo(statistics);
    engines.links().addTo(statistics);
    return statistics;
  }

  private void stopServing() {
    engines.sagas().close();
    core.admissionControl().close();
    engines.streams().close();
    engines.links().close();
    engines.outboxes().close();
    pullService.close();
    core.quotas().manager().close();
  }

  boolean drain(Duration timeout) {
    stopServing();
    TimeSource time = core.runtime().time();
    long deadline = time.nanos() + timeout.toNanos();
    CountDownLatch never = new CountDownLatch(1);
    while (core.admissionControl().busy() && time.nanos() < deadline) {
      try {
        boolean _ = never.await(DRAIN_POLL_MS, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
    return !core.admissionControl().busy();
  }

  /** Returns true if this call closed the broker, or false if the broker was already closed. */
  boolean close() {
    Registration listening = registrations.getAndSet(null);
    if (listening == null) {
      return false;
    }
    stopServing();
    listening.close();
    periodicTaskRunner.close();
    core.clock().close();
    core.delivery().close();
    // The remaining steps may block.
    core.coordinator().close();
    core.checks().close();
    core.offsets().close();
    core.history().close();
    return true;
  }

  private void sample() {
    rates.sample();
    core.quotas().manager().sample();
    core.counters().flow.sample();
  }

  private void scanClients() {
    membershipService.expire();
    pullService.expire();
    pullService.moveResentMessages();
  }
}
