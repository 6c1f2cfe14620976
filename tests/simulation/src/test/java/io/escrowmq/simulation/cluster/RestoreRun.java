package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogImage;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogReader;
import io.escrowmq.broker.catalog.CatalogResult;
import io.escrowmq.broker.recovery.QuarantineDecision.Action;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.node.backup.StoreAmendments;
import io.escrowmq.simulation.cluster.RestoreConfiguration.Safeguard;
import io.escrowmq.simulation.cluster.RestoreStep.Kind;
import io.escrowmq.simulation.cluster.TransferService.Role;
import io.escrowmq.simulation.driver.History;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.Violation;
import io.escrowmq.simulation.nodes.NodeSpec;
import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Passes transfers through three services and a cluster, whose stores are restored and copied. */
public final class RestoreRun implements AutoCloseable {
  private static final int ACCOUNTS = 4;
  private static final int QUEUES = 2;
  private static final int USERS = 4;
  private static final int MAX_RETRIES = 1_000;
  private static final int MAX_LISTED_MESSAGES = 1_000;
  private static final long WARM_UP_MS = 3_000;
  private static final long CHECK_INTERVAL_MS = 4_000;

  /** Longer than a broker takes to tell a restore from a copy, so that a wrong event appears. */
  private static final long QUIET_PERIOD_MS = 24_000;

  private static final long RECOVERY_TIMEOUT_MS = 150_000;

  private final RestoreConfiguration configuration;
  private final TransferLedger ledger;
  private final CreditMonitor credits;
  private final SimulatedCluster cluster;
  private final SimulatedProcess clients;
  private final ClusterClient operator;
  private final QuarantineOperator holds;
  private final OfficialConsumer official;
  private final DatabaseOperator databases;
  private final DatabaseRestoreMonitor monitor;
  private final Backups<SharedDatabase> backups = new Backups<>();
  private final Map<Role, TransferService> services = new EnumMap<>(Role.class);
  private final List<TransferService> copies = new ArrayList<>();
  private int databaseRestores;

  public RestoreRun(long seed, RestoreConfiguration configuration, History history) {
    this.configuration = configuration;
    cluster = new SimulatedCluster(seed, configuration.cluster(), history, this::onStored);
    clients = cluster.clients();
    credits = new CreditMonitor(clients, this::mayAdmitSendersCopy);
    ledger = new TransferLedger(configuration, history, credits);
    holds = new QuarantineOperator(cluster, ledger, credits);
    operator = new ClusterClient(cluster, "operator");
    official = new OfficialConsumer(cluster, configuration);
    databases = new DatabaseOperator(cluster);
    monitor = new DatabaseRestoreMonitor(cluster);
  }

  private void onStored(int shard, Message message) {
    ledger.onStored(shard, message);
  }

  private boolean mayAdmitSendersCopy() {
    return ledger.mayAdmitCopy(Role.SENDER);
  }

  public void run(List<RestoreStep> steps, IntConsumer onProgress) {
    clients
        .scheduler()
        .run(
            clients,
            () -> {
              setUp();
              for (int index = 0; index < steps.size(); index++) {
                RestoreStep step = steps.get(index);
                cluster.record("step", step);

                apply(step);
                cluster.history().record(step.kind().name(), "took effect");
                clients.sleepMs(step.thenWaitMs());
                onProgress.accept(index + 1);
              }
              recover();
            });
  }

  private void setUp() {
    cluster.start();
    operator.retry(() ->
        change(draft -> {
          draft.put(
              CatalogKind.GROUP,
              OfficialConsumer.GROUP,
              GroupConfig.of(OfficialConsumer.GROUP, MAX_RETRIES));
          for (int user = 0; cluster.isComposed() && user < USERS; user++) {
            String name = "user-" + user;
            draft.put(
                CatalogKind.USER, name, NodeSpec.user(name, User.Type.NORMAL, User.Status.ENABLED));
          }
          for (Role role : Role.listeners()) {
            draft.put(CatalogKind.TOPIC, role.input(), TopicConfig.of(role.input(), QUEUES));
            ledger.onQueuesSet(role.input(), QUEUES);
            draft.put(CatalogKind.GROUP, role.group(), GroupConfig.of(role.group(), MAX_RETRIES));
          }
        }));
    for (Role role : Role.values()) {
      services.put(role, TransferService.create(cluster, configuration, role, credits));
    }
    services.values().forEach(TransferService::start);
    official.start();
    if (cluster.isComposed()) {
      monitor.start();
    }
    clients.sleepMs(WARM_UP_MS);
    // A table that no broker has answered yet belongs to the first cluster that answers.
    cluster.awaitNone(
        Invariant.AVAILABILITY,
        "tables have no owner: %s",
        () -> Stream.of(Role.values()).filter(it -> !services.get(it).hasOwner()).toList());
    clients.repeat("lists", (int) CHECK_INTERVAL_MS, this::readLists);
    backUp();
  }

  private Response<CatalogResult> change(Consumer<CatalogDraft> edits) {
    return operator.ask(0, ClusterOperator.TIMEOUT_MS, it -> it.broker().catalog().change(edits));
  }

  private void apply(RestoreStep step) {
    ledger.onStep(step.kind());
    SimulatedServer server = cluster.server(step.subject());
    TransferService service = List.copyOf(services.values()).get(step.subject() % services.size());
    int instance = step.subject() / services.size() % service.processes();
    switch (step.kind()) {
      case TRANSFER -> transfer(step);
      case BACK_UP -> backUp();
      case RESTORE_BROKER -> restoreBroker(step);
      case RESTORE_SENDER -> restore(Role.SENDER, step);
      case RESTORE_MIDDLE -> restore(Role.MIDDLE, step);
      case RESTORE_RECEIVER -> restore(Role.RECEIVER, step);
      case LOSE_SITE -> loseSite(service, step);
      case COPY_BROKER -> cluster.submit("staging", () -> runStagingBroker(step));
      case COPY_SENDER -> runCopy(Role.SENDER, step);
      case COPY_RECEIVER -> runCopy(Role.RECEIVER, step);
      case RESTART_INSTANCE -> service.restart(instance, step.durationMs());
      case PAUSE_INSTANCE -> service.pause(instance, 3 * step.durationMs());
      case KILL_SERVER -> server.process().kill();
      case PAUSE_SERVER -> server.process().pause(step.durationMs());
      case FAIL_STORE -> server.connection().failWrites(step.durationMs());
      case RESIZE_TOPIC -> resize(service.role().output(), step.amount());
      case ADD_DATABASE_SHARD ->
          databases.addShard(
              SharedDatabase.SECOND,
              () -> Role.listeners().forEach(it -> resize(it.input(), QUEUES)));
      case STOP_DATABASE -> {
        monitor.onOutage();
        databases.stop(step.subject(), step.durationMs(), _ -> {});
      }
      case RESTORE_DATABASE ->
          databases.stop(step.subject() / 2, step.durationMs(), it -> restoreDatabase(it, step));
      case REVOKE_USER -> revoke("user-" + step.subject() % USERS);
      case STOP_SERVICE -> service.stop();
      case START_SERVICE -> service.start();
      case RELEASE_HELD -> cluster.submit("holds", () -> holds.decide(Action.RELEASE, step));
      case DISCARD_HELD -> cluster.submit("holds", () -> holds.decide(Action.DISCARD, step));
    }
  }

  private void transfer(RestoreStep step) {
    TransferService sender = services.get(Role.SENDER);
    for (int index = 0; index < step.amount() && !sender.isStopped(); index++) {
      sender.debit(ledger.create("a" + (step.subject() + index) % ACCOUNTS, clients.nowMs()));
    }
  }

  private void backUp() {
    backups.add(cluster.database().copy(ledger::onStored));
    services.values().forEach(TransferService::backUp);
  }

  /** The official consumer may return after new messages have reused its offsets. */
  private void restoreBroker(RestoreStep step) {
    exportEvents();
    cluster.replaceStore(backups.returnTo(step.subject()).copy(ledger::onStored));
    cluster.database().names().forEach(it -> monitor.onRestored(it, false));
    onBrokerRestored(step);
  }

  /** The servers keep running. The operator may forget to declare the rewind. */
  private void restoreDatabase(String name, RestoreStep step) {
    exportEvents();
    SharedDatabase store = cluster.database();
    store.restore(name, backups.returnTo(step.subject()));
    boolean declared = step.amount() % 3 > 0 && !store.shardsIn(name).isEmpty();
    for (int shard : declared ? store.shardsIn(name) : List.<Integer>of()) {
      List<Mutation> rows = StoreAmendments.rewind(store.contents(shard), 0, clients);
      BrokerExceptions.await(
          store.contents(shard).write(WriteBatch.builder().addAll(rows).build()));
    }
    cluster.record(declared ? "declared" : "not-declared", name);
    databaseRestores++;
    monitor.onRestored(name, declared);
    onBrokerRestored(step);
  }

  private void revoke(String user) {
    changeEverywhere(draft -> draft.remove(CatalogKind.USER, user), _ -> monitor.onRevoked(user));
  }

  /** Calls the listener if all shards have applied the change, and no database has lost it. */
  private void changeEverywhere(Consumer<CatalogDraft> edits, Consumer<CatalogImage> listener) {
    cluster.submit(
        "resize",
        () -> {
          List<Integer> before = List.of(databaseRestores, cluster.shards());
          change(edits)
              .value()
              .filter(it -> it.applied() && it.pendingShards().isEmpty())
              .filter(_ -> before.equals(List.of(databaseRestores, cluster.shards())))
              .ifPresent(_ ->
                  listener.accept(
                      new CatalogReader(cluster.database().contents(0)::tables).refresh()));
        });
  }

  private void exportEvents() {
    for (int shard = 0; shard < cluster.shards(); shard++) {
      RecoveryEvents events = storedEvents(shard);
      ledger.onExported(reportsOf(events));
      events.list().forEach(this::record);
    }
  }

  private void onBrokerRestored(RestoreStep step) {
    ledger.onBrokerRestored(cluster.database().messages());
    credits.onBrokerRestored();
    official.pause(3 * step.durationMs());
  }

  /** Reads a shard's own reports from the store, without a server. */
  private RecoveryEvents storedEvents(int shard) {
    Storage store = cluster.database().contents(shard);
    return new RecoveryLog(store, PeerShards.none(), new StoredAuditLog(store, clients, 0), clients)
        .events();
  }

  private void readLists() {
    for (int shard = 0; credits.hasUnlistedLosses() && shard < cluster.shards(); shard++) {
      reportsOf(storedEvents(shard))
          .messages()
          .forEach(it -> credits.onListed(ledger.creditOf(it.messageId()), it.storedAtMs()));
    }
  }

  /**
   * Restores the brokers and one service, perhaps to different times, and replaces their processes.
   */
  private void loseSite(TransferService service, RestoreStep step) {
    apply(new RestoreStep(Kind.RESTORE_BROKER, step.subject(), step.amount(), 0));
    apply(new RestoreStep(service.role().restore(), step.subject() / 3, step.amount(), 0));
    service.start();
  }

  private void restore(Role role, RestoreStep step) {
    if (step.amount() % 2 == 0) {
      services.get(role).database().moveToNewServer();
    }
    List<Transfer> lost = services.get(role).restore(step.subject());
    credits.onRestored(role, lost);
    if (!lost.isEmpty() && role != Role.SENDER) {
      ledger.onLoss(RecoveryKind.RECEIVER_REWOUND);
    }
  }

  /**
   * Connects a relay and a listener with production's databases to a copy of the brokers, and frees
   * the lease.
   */
  private void runStagingBroker(RestoreStep step) {
    SharedDatabase copy =
        cluster
            .database()
            .copy((shard, message) ->
                Invariant.TRANSFER.require(
                    !message.topic().equals(Role.SENDER.output()),
                    "shard %s of a staging cluster has taken a transfer",
                    shard));
    for (int shard = 0;
        configuration.has(Safeguard.NEW_CLUSTER_ID) && shard < cluster.shards();
        shard++) {
      Storage store = copy.contents(shard);
      List<Mutation> newIds =
          StoreAmendments.newIds(store, false, cluster.server(0).random(), clients);
      BrokerExceptions.await(store.write(WriteBatch.builder().addAll(newIds).build()));
    }
    SimulatedCluster staging = new SimulatedCluster(cluster, copy);
    staging.start();
    TransferService sender = services.get(Role.SENDER);
    sender.startRelay(staging, staging.clients());
    if (configuration.has(Safeguard.CHECKPOINTS) && configuration.has(Safeguard.NEW_CLUSTER_ID)) {
      services.get(Role.RECEIVER).startForeignListener(staging);
    }
    IntStream.range(0, sender.processes()).forEach(it -> sender.pause(it, 2 * step.durationMs()));
    clients.sleepMs(3 * step.durationMs());
    staging.kill();
  }

  /** Runs a copy of a service and its database with production's brokers. */
  private void runCopy(Role role, RestoreStep step) {
    String name = role.group() + "-copy" + copies.size();
    TransferService copy = services.get(role).copy(name);
    copies.add(copy);
    cluster.submit(
        name,
        () -> {
          if (role == Role.SENDER) {
            copy.debit(ledger.create(TransferLedger.ACCOUNT_OF_COPIES, clients.nowMs()));
          }
          List<Transfer> before = copy.bookings();
          clients.sleepMs(step.subject() % 3 * step.durationMs());
          cluster.record("started", name);
          copy.start();
          clients.sleepMs(6 * step.durationMs());
          copy.stop();
          cluster.record("stopped", name);
          Invariant.TRANSFER.require(
              ledger.mayAdmitCopy(role) || copy.bookings().equals(before),
              "%s has taken production's messages",
              name);
        });
  }

  private void resize(String topic, int queues) {
    ledger.onQueuesSet(topic, queues);
    Optional<Set<Integer>> shards =
        Optional.of(IntStream.range(0, cluster.shards()).boxed().collect(Collectors.toSet()))
            .filter(_ -> cluster.isComposed());
    changeEverywhere(
        draft -> draft.updateTopic(topic, _ -> TopicConfig.of(topic, queues), shards, 0),
        image ->
            image.topic(topic).ifPresent(it -> monitor.onResized(topic, it.layout().version())));
  }

  private void recover() {
    cluster.record("recovery", "begins");
    services.values().stream().filter(TransferService::isStopped).forEach(TransferService::start);
    cluster.awaitNone(
        Invariant.AVAILABILITY, "clients have not finished: %s", cluster::unfinishedWork);
    if (ledger.copyHasSent()) {
      // The copy has counted as the restored database, so the original may have been refused.
      services.get(Role.SENDER).admit();
    }
    long deadlineMs = clients.steadyMs() + RECOVERY_TIMEOUT_MS;
    clients.sleepMs(QUIET_PERIOD_MS);
    TransferLedger.Reports reports;
    Optional<Violation> difference;
    do {
      if (ledger.mayAdmitCopy(Role.SENDER)) {
        // A copy that has sent and stopped never confirms its messages.
        holds.releaseUnconfirmed();
      }
      clients.sleepMs(CHECK_INTERVAL_MS);
      reports =
          operator.retry(() ->
              operator.ask(
                  cluster.anyShard(),
                  ClusterOperator.TIMEOUT_MS,
                  it -> reportsOf(it.broker().recovery().events())));
      difference = recount(reports);
    } while (difference.isPresent() && clients.steadyMs() < deadlineMs);
    reports.events().forEach(this::record);
    if (difference.isPresent()) {
      throw difference.get();
    }
    ledger.checkEvents(reports);
    if (cluster.isComposed()) {
      monitor.recount(reports.events());
    }
    cluster.awaitNone(
        Invariant.DELIVERY,
        "the official consumer has skipped %s",
        RECOVERY_TIMEOUT_MS,
        official::skipped);
  }

  private static TransferLedger.Reports reportsOf(RecoveryEvents recovery) {
    List<RecoveryEvent> events = recovery.list();
    return new TransferLedger.Reports(
        events,
        events.stream()
            .flatMap(it -> recovery.messages(it.id(), "", MAX_LISTED_MESSAGES).messages().stream())
            .map(RecoveryEvents.ListedMessage::message)
            .toList(),
        events.stream()
            .flatMap(it -> QuarantineOperator.heldIn(recovery, it.id()).stream())
            .toList());
  }

  private Optional<Violation> recount(TransferLedger.Reports reports) {
    List<Transfer> sender = services.get(Role.SENDER).bookings();
    List<Transfer> middle = services.get(Role.MIDDLE).bookings();
    List<Transfer> receiver = services.get(Role.RECEIVER).bookings();
    ledger.checkCredits(sender, middle);
    ledger.checkCredits(sender, receiver);
    return ledger
        .compare(Role.MIDDLE, sender, middle, reports)
        .or(() -> ledger.compare(Role.RECEIVER, middle, receiver, reports))
        .or(() -> ledger.compareLosses(reports));
  }

  private void record(RecoveryEvent event) {
    cluster
        .history()
        .record(
            event.kind().name(),
            "%s %s: loss %s, repaired %s, held %s, %d messages and the periods %s remain"
                .formatted(
                    event.subject(),
                    period(event.fromMs(), event.toMs()),
                    event.loss(),
                    new TreeMap<>(event.repaired()),
                    new TreeMap<>(event.held()),
                    event.unresolvedMessages(),
                    event.unrepaired().stream()
                        .map(it -> period(it.fromMs(), it.toMs()))
                        .toList()));
  }

  private static String period(long fromMs, long toMs) {
    return "@%d-%d"
        .formatted(
            Math.max(0, fromMs - ManualTimeSource.START_MS), toMs - ManualTimeSource.START_MS);
  }

  @Override
  public void close() throws SQLException {
    for (TransferService service :
        Stream.concat(services.values().stream(), copies.stream()).toList()) {
      service.close();
    }
  }
}
