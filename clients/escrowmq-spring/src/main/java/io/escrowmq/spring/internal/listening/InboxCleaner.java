package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.StoreIdentity;
import io.escrowmq.receiver.internal.DeliveryHorizonClient;
import io.escrowmq.spring.ListenerState;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.InboxOwnerRow;
import io.escrowmq.tables.internal.TableLocator;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Deletes, for every listener and tenant, the inbox rows whose messages no broker can deliver
 * again, and likewise the rows of saga steps. The starter declares this bean if {@code
 * escrowmq.client.inbox.clean} is true. Thread-safe.
 */
public final class InboxCleaner implements SmartLifecycle {

  private static final Logger log = LoggerFactory.getLogger(InboxCleaner.class);

  private static final long INTERVAL_MINUTES = 10;
  private static final long STOP_TIMEOUT_SECONDS = 5;
  private static final Duration MIN_MARGIN = Duration.ofHours(1);

  /** Consecutive deletions overlap by this time, which covers small steps of the clocks. */
  private static final Duration OVERLAP = Duration.ofMinutes(5);

  private final ApplicationDatabase database;
  private final Inbox inbox;
  private final Fence fence;
  private final ServerAddress address;
  private final Supplier<List<ListenerState>> listeners;
  private final Supplier<List<ListenerState>> steps;
  private final Duration margin;
  private final AtomicLong deletedRows = new AtomicLong();
  private final AtomicLong failures = new AtomicLong();

  /** The previous answer of the brokers for each group. */
  private final Map<String, Horizon> previous = new ConcurrentHashMap<>();

  /** The horizon of the last complete deletion, by group and tenant. */
  private final Map<List<String>, Horizon> cleaned = new ConcurrentHashMap<>();

  private @Nullable ScheduledExecutorService scheduler;

  /** Stands for a group, because the rows of {@code escrow_step} do not name their steps. */
  private static final String STEP_ROWS = "";

  /** The age that the oldest deliverable message had at a time of the monotonic clock. */
  private record Horizon(long atNanos, Duration age) {
    Duration currentAge() {
      return age.plusNanos(System.nanoTime() - atNanos);
    }
  }

  /**
   * Creates the cleaner without starting it.
   *
   * @param listeners normally {@code EscrowListeners.states}
   * @param steps the saga steps that the application serves
   * @param margin how much longer rows are kept, to allow for wrong clocks; at least one hour
   * @throws SetupException if the margin is too short, or the tenants are unknown
   */
  public InboxCleaner(
      ApplicationDatabase database,
      ServerAddress address,
      Supplier<List<ListenerState>> listeners,
      Supplier<List<ListenerState>> steps,
      Duration margin) {
    if (margin.compareTo(MIN_MARGIN) < 0) {
      throw new SetupException(
          "escrowmq.client.inbox.margin is " + margin.toSeconds() + " s",
          "Set at least 1h: the margin covers differences between clocks.");
    }
    if (!database.listsTenants() && database.tenants().isEmpty()) {
      throw new SetupException(
          "The inbox cannot be cleaned, because the DataSource needs a tenant",
          "List the tenants in an EscrowTenants bean, or set escrowmq.client.inbox.clean=false.");
    }
    this.database = database;
    this.inbox = database.schema().map(Inbox::inSchema).orElseGet(Inbox::create);
    this.address = address;
    this.listeners = listeners;
    this.steps = steps;
    this.fence = database.schema().map(Fence::inSchema).orElseGet(Fence::create);
    this.margin = margin;
  }

  /** Returns the number of rows that this instance has deleted. */
  public long deletedRows() {
    return deletedRows.get();
  }

  /** Returns how often this instance has failed to clean the rows of a group. */
  public long failures() {
    return failures.get();
  }

  /** Runs one pass. Passes are rare, so no connection to the brokers is kept between them. */
  public void clean() {
    try (SharedClient client = new SharedClient(address, "inbox-cleaner")) {
      clean(
          it -> new DeliveryHorizonClient(client.wire()).oldestAge(it.group(), it.topics()),
          () -> clusterOf(client));
    }
  }

  private static String clusterOf(SharedClient client) {
    return Wire.await(client.wire().storeIdentity()).map(StoreIdentity::clusterId).orElse("");
  }

  /**
   * Deletes the rows that were obsolete in both this pass and the previous one. A single pass would
   * miss a message that a consumer still has in memory.
   */
  public void clean(Function<ListenerState, Duration> oldestAge, Supplier<String> cluster) {
    listeners.get().forEach(it -> clean(it.group(), () -> oldestAge.apply(it), cluster));
    // Other applications may serve further steps from the same table.
    steps.get().stream()
        .findFirst()
        .map(it ->
            new ListenerState(
                it.group(),
                List.of(it.group(), DeliveryHorizonClient.ALL_STEPS),
                "",
                false,
                "",
                ""))
        .ifPresent(it -> clean(STEP_ROWS, () -> oldestAge.apply(it), cluster));
  }

  private void clean(String group, Supplier<Duration> oldestAge, Supplier<String> cluster) {
    try {
      Horizon now = new Horizon(System.nanoTime(), oldestAge.get());
      Horizon before = previous.put(group, now);
      if (before != null) {
        Horizon older = before.currentAge().compareTo(now.currentAge()) > 0 ? before : now;
        database.tenants().forEach((name, tenant) -> delete(group, name, tenant, older, cluster));
      }
    } catch (RuntimeException e) { // includes a failure of the application's list of tenants
      onFailure(describe(group), e);
    }
  }

  private static String describe(String group) {
    return group.equals(STEP_ROWS) ? "rows of saga steps" : "inbox rows of group " + group;
  }

  private void delete(
      String group,
      String tenantName,
      ApplicationDatabase tenant,
      Horizon horizon,
      Supplier<String> cluster) {
    try {
      if (!mayClean(tenant, cluster)) {
        return;
      }
      DataSource source = tenant.access().source();
      Duration age = horizon.currentAge().plus(margin);
      if (group.equals(STEP_ROWS)) {
        deletedRows.addAndGet(fence.clean(source, age));
        return;
      }
      Horizon done = cleaned.get(List.of(group, tenantName));
      deletedRows.addAndGet(
          done == null
              ? inbox.clean(source, group, age)
              : inbox.clean(source, group, age, done.currentAge().plus(margin).plus(OVERLAP)));
      if (!Thread.currentThread().isInterrupted()) {
        cleaned.put(List.of(group, tenantName), horizon);
      }
    } catch (SQLException | RuntimeException e) { // one tenant must not stop the others
      onFailure(describe(group) + (tenantName.isEmpty() ? "" : " and tenant " + tenantName), e);
    }
  }

  /**
   * Only the brokers of the inbox's owner know which messages can arrive again. An inbox without an
   * owner may be that of production, so a server with {@code --dev} leaves it alone.
   */
  private boolean mayClean(ApplicationDatabase tenant, Supplier<String> cluster)
      throws SQLException {
    TableSchema schema = tenant.access().schema();
    TableOwner owner =
        tenant
            .access()
            .withAutoCommit(it ->
                new TableLocator(schema, InboxOwnerRow.TABLE).exists(it)
                    ? InboxOwnerRow.read(schema, it).owner()
                    : TableOwner.NONE);
    TableOwner own = TableOwner.reachedAt(List.of(address.servers())).withCluster(cluster.get());
    if (owner.cluster().isEmpty()) {
      return own.isTest() || !own.isDisposable();
    }
    if (!own.cluster().equals(owner.cluster())) {
      throw new IllegalStateException(own.refusal("inbox", owner));
    }
    return true;
  }

  private void onFailure(String subject, Exception failure) {
    if (!Thread.currentThread().isInterrupted()) {
      failures.incrementAndGet();
      log.warn(
          "The {} are kept until the next pass in {} minutes: {}",
          subject,
          INTERVAL_MINUTES,
          failure.toString());
    }
  }

  @Override
  public synchronized void start() {
    if (scheduler == null) {
      scheduler =
          Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("inbox-cleaner"));
      Future<?> unused =
          scheduler.scheduleWithFixedDelay(this::clean, 1, INTERVAL_MINUTES, TimeUnit.MINUTES);
    }
  }

  @Override
  public synchronized void stop() {
    ScheduledExecutorService running = scheduler;
    scheduler = null;
    if (running != null) {
      running.shutdownNow();
      try {
        running.awaitTermination(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return scheduler != null;
  }
}
