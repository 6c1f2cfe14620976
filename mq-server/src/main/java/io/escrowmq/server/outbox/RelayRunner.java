package io.escrowmq.server.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.certificates.BrokerTrustManager;
import io.escrowmq.job.protocol.WorkerAssignment.BrokerAccess;
import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.internal.outbox.RemoteOutboxBrokers;
import io.escrowmq.node.RunningServer;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.outbox.OutboxStatus;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.server.LocalBrokerAccess;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.settings.OutboxOptions;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.ConnectionPool;
import io.escrowmq.storage.jdbc.intake.IntakeConverter;
import io.escrowmq.storage.jdbc.owners.OutdatedRoutines;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the relay of one outbox table as a client of this server, and replaces the relay when its
 * user's secret changes. Wakes the holder of the lease periodically, because an SQL call cannot.
 */
final class RelayRunner implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RelayRunner.class);

  private static final long BUSY_POLL_INTERVAL_MS = 20;
  private static final long IDLE_POLL_INTERVAL_MS = 200;
  private static final long IDLE_AFTER_MS = 1_000;
  private static final long CHECK_INTERVAL_MS = 1_000;

  /** A status counts the rows, but must not miss the 5 s in which a refused relay has the lease. */
  private static final long STATUS_INTERVAL_MS = 4_000;

  /** One connection for the relay, and two for counts, reports and resends. */
  private static final int MAX_CONNECTIONS = 3;

  private final String name;
  private final OutboxOptions options;
  private final String advertisedHost;
  private final NodeLifecycle lifecycle;
  private final LocalBrokerAccess localAccess;
  private final TimeSource time;
  private final ConnectionPool pool;
  private final StallTracker stalls;
  private final RoutineVersionTracker routines;
  private final ScheduledExecutorService scheduler;
  private volatile @Nullable Session session;
  private volatile long appendedAtMs;
  private long nextStatusMs = Long.MIN_VALUE;
  private boolean mayHaveIntake = true;

  private record Session(BrokerAccess access, EscrowClient client, OutboxRelay relay) {}

  RelayRunner(
      String name,
      OutboxOptions options,
      String advertisedHost,
      NodeLifecycle lifecycle,
      LocalBrokerAccess localAccess,
      TimeSource time) {
    this.name = name;
    this.options = options;
    this.advertisedHost = advertisedHost;
    this.lifecycle = lifecycle;
    this.localAccess = localAccess;
    this.time = time;
    this.pool = ConnectionPool.ofApplication(options.database(name), "outbox", MAX_CONNECTIONS);
    this.stalls = new StallTracker(time);
    this.routines =
        new RoutineVersionTracker(
            () -> OutdatedRoutines.find(pool.dataSource(), options.schema()), time);
    this.appendedAtMs = time.steadyMs();
    // The second thread wakes the relay while a check waits for the database.
    this.scheduler =
        Executors.newScheduledThreadPool(
            2, Thread.ofPlatform().daemon().name("outbox-runner-" + name).factory());
  }

  void start() {
    repeat(CHECK_INTERVAL_MS, () -> lifecycle.node().ifPresent(this::check));
    repeat(IDLE_POLL_INTERVAL_MS, this::wake);
    repeat(BUSY_POLL_INTERVAL_MS, this::wakeIfBusy);
  }

  Optional<TableStall> stall() {
    return stalls.stall();
  }

  Optional<RoutineUpgrade> outdatedRoutines() {
    return routines
        .outdated()
        .map(it -> new RoutineUpgrade(it.version(), it.currentVersion(), it.command()));
  }

  private void repeat(long intervalMs, Runnable task) {
    Runnable guarded =
        () -> {
          try {
            task.run();
          } catch (RuntimeException e) {
            log.debug("outbox {}: a periodic task has failed", name, e);
            onFailure(e.toString());
          }
        };
    Future<?> _ = scheduler.scheduleWithFixedDelay(guarded, 0, intervalMs, TimeUnit.MILLISECONDS);
  }

  private void wakeIfBusy() {
    if (time.steadyMs() - appendedAtMs < IDLE_AFTER_MS) {
      wake();
    }
  }

  private void wake() {
    Optional.ofNullable(session).ifPresent(it -> it.relay().wake());
  }

  private void check(RunningServer server) {
    Optional<String> secret =
        Optional.ofNullable(options.sendAs())
            .flatMap(user -> server.services().authority().principal(user))
            .filter(Principal::canSign)
            .map(it -> new String(it.sharedKey().getEncoded(), UTF_8));
    Optional<BrokerAccess> access = localAccess.of(server, secret.orElse(null));
    if (options.sendAs() != null && secret.isEmpty()) {
      endSession();
      onFailure(
          "user %s does not exist, is disabled or has only a hashed secret. Correct the user, or %s.%s.send-as"
              .formatted(options.sendAs(), OutboxOptions.PREFIX, name));
    } else if (access.isEmpty()) {
      onFailure("the relay needs the remoting protocol. Enable that protocol on all servers");
    } else {
      readStatusIfDue(sessionFor(access.get()).relay());
    }
  }

  private void readStatusIfDue(OutboxRelay relay) {
    if (stall().isPresent() || time.steadyMs() >= nextStatusMs) {
      nextStatusMs = time.steadyMs() + STATUS_INTERVAL_MS;
      OutboxStatus status = relay.status();
      if (status.problem() == null && hasIntake()) {
        onFailure(
            "the schema also has an intake, whose rows are not sent. Run './mq table convert-intake'");
      } else {
        stalls.onStatus(status);
      }
      routines.refreshIfDue();
    }
  }

  private boolean hasIntake() {
    mayHaveIntake = mayHaveIntake && IntakeConverter.isNeeded(pool.dataSource(), options.schema());
    return mayHaveIntake;
  }

  private void onFailure(String cause) {
    if (stall().filter(it -> it.cause().equals(cause)).isEmpty()) {
      log.warn("outbox {}: messages stay in the table: {}", name, cause);
    }
    stalls.onFailure(cause);
  }

  private Session sessionFor(BrokerAccess access) {
    Session current = session;
    if (current == null || !current.access().equals(access)) {
      endSession();
      current = startSession(access);
      session = current;
    }
    return current;
  }

  private Session startSession(BrokerAccess access) {
    OutboxTable table = OutboxTable.create().inSchema(options.schema());
    if (options.keepSent() != null) {
      table = table.keepingSent(options.keepSent());
    }
    String user = Objects.toString(options.sendAs(), "");
    EscrowClient.Builder builder = EscrowClient.at(access.nameServer());
    if (access.secret() != null) {
      builder.user(user, access.secret());
    }
    if (access.certificateFile() != null) {
      builder.tls(
          BrokerTrustManager.context(Path.of(access.certificateFile()), access.authorities()));
    }
    EscrowClient client = builder.start();
    String address =
        advertisedHost + access.nameServer().substring(access.nameServer().lastIndexOf(':'));
    ServerOutboxBrokers brokers =
        new ServerOutboxBrokers(
            new RemoteOutboxBrokers(client),
            new ClientLogin(List.of(address), user),
            options.allowedTopics(name),
            () -> appendedAtMs = time.steadyMs());
    return new Session(
        access, client, OutboxRelay.start(name, pool.dataSource(), table, brokers, true));
  }

  private void endSession() {
    Session current = session;
    session = null;
    if (current != null) {
      current.relay().close();
      current.client().close();
    }
  }

  @Override
  public void close() {
    scheduler.close();
    endSession();
    pool.close();
  }
}
