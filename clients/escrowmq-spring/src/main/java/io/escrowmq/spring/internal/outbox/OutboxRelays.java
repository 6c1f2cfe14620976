package io.escrowmq.spring.internal.outbox;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.client.BoundedWait;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.tables.internal.DatabaseLogin;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the table {@code escrow_outbox} of each tenant, and runs one relay for each. In modes other
 * than {@link TransactionMode#OUTBOX}, a relay runs only while its table has rows. Thread-safe.
 */
public final class OutboxRelays implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(OutboxRelays.class);

  public static final String TABLE = "escrow_outbox";
  public static final String NO_TABLE =
      "messages cannot join transactions: the table escrow_outbox is missing. Create it"
          + " (docs/reference/spring-tables.md), or set escrowmq.client.create-tables=always";

  /**
   * Limits a send's wait for a new tenant, because senders may hold all connections of the pool.
   */
  private static final long LOCATE_WAIT_MS = 5_000;

  private final SharedClient client;
  private final ApplicationDatabase database;
  private final OutboxTable table;
  private final boolean selected;
  private final boolean active;
  private final Lock locating = new ReentrantLock();
  private final Map<String, Place> placeByTenant = new HashMap<>();
  private final Set<String> failingTenants = ConcurrentHashMap.newKeySet();
  private final Map<Place, ServedTable> tables = new ConcurrentHashMap<>();
  private volatile Map<String, List<ServedTable>> byLocation = Map.of();
  private volatile boolean joined;
  private volatile boolean deferred;
  private volatile boolean closed;

  /** Tenants with equal places share a table, and therefore a relay. */
  record Place(String location, DatabaseLogin login) {}

  public OutboxRelays(SharedClient client, OutboxSettings settings, ApplicationDatabase database) {
    OutboxTable located = OutboxTable.create().inSchema(database.schema().orElse(null));
    this.client = client;
    this.database = database;
    this.selected = settings.transactions() == TransactionMode.OUTBOX;
    this.table =
        selected
            ? located.keepingSent(settings.keepSent().orElse(OutboxSettings.DEFAULT_KEEP_SENT))
            : located;
    this.active = settings.relay();
  }

  OutboxTable table() {
    return table;
  }

  /** Starts the relays, because only a running relay refuses sends into another cluster's table. */
  void beforeSend() {
    if (!joined) {
      tables.values().forEach(ServedTable::start);
      joined = true;
    }
  }

  /** Returns the running relays of the table at a location. */
  List<OutboxRelay> relaysAt(String location) {
    return byLocation.getOrDefault(location, List.of()).stream()
        .flatMap(served -> served.start().stream())
        .toList();
  }

  /** Looks for a new tenant on another thread, which, like a relay, has no current tenant. */
  boolean isServed(Place place) {
    if (isKnown(place)) {
      return true;
    }
    BoundedWait.onNewThread("tenants", () -> search(place), LOCATE_WAIT_MS);
    return isKnown(place);
  }

  boolean isKnown(Place place) {
    for (ServedTable served : byLocation.getOrDefault(place.location(), List.of())) {
      if (served.isReachedBy(place.login())) {
        return true;
      }
    }
    return false;
  }

  private void search(Place place) {
    try {
      if (!locating.tryLock(LOCATE_WAIT_MS, TimeUnit.MILLISECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return;
    }
    try {
      if (!isKnown(place)) {
        locate(false);
      }
      if (!isKnown(place)) {
        // A known tenant may have moved to another server.
        locate(true);
      }
    } finally {
      locating.unlock();
    }
  }

  /** Returns the reason why sends are refused, if that applies to the tables of all tenants. */
  public Optional<String> refusal() {
    startRelays();
    Optional<String> refusal = Optional.empty();
    for (String location : byLocation.keySet()) {
      refusal = table.refusal(location);
      if (refusal.isEmpty()) {
        break;
      }
    }
    return refusal;
  }

  /** Follows the list of tenants, and starts the relays that are missing. */
  public void refresh() {
    locateTables();
    if (deferred && !joined && wasUsed()) {
      deferred = false;
    }
    startRelays();
  }

  /** Starts no relay until the application sends, or a table shows that it has sent before. */
  public void deferRelays() {
    deferred = true;
  }

  private boolean wasUsed() {
    for (ApplicationDatabase tenant : database.tenants().values()) {
      try {
        if (tenant.access().hasRow(TABLE, "1 = 1")
            || tenant.access().hasRow(TABLE + "_relay", "1 = 1")) {
          return true;
        }
      } catch (SQLException e) {
        log.debug("The outbox cannot be read; the next refresh tries again", e);
      }
    }
    return false;
  }

  public void startRelays() {
    if (joined || !deferred) {
      tables.values().forEach(ServedTable::start);
    }
  }

  public long flush(Duration timeout) throws SQLException {
    long startNanos = ClientClock.SYSTEM.nanos();
    if (!BoundedWait.onNewThread("tenants", this::refresh, LOCATE_WAIT_MS)
        || !failingTenants.isEmpty()
        || closed) {
      throw new SQLException("the outbox is closed, or a table cannot be read: see the log");
    }
    long unsent = 0;
    for (OutboxRelay relay : relays()) {
      unsent += relay.flush(timeout.minusNanos(ClientClock.SYSTEM.nanos() - startNanos));
    }
    return unsent;
  }

  public void locateTables() {
    locating.lock();
    try {
      locate(!selected);
    } finally {
      locating.unlock();
    }
  }

  private void locate(boolean includeKnown) {
    Map<String, ApplicationDatabase> tenants = database.tenants();
    placeByTenant.keySet().retainAll(tenants.keySet());
    failingTenants.retainAll(tenants.keySet());
    tenants.forEach((name, tenant) -> {
      if (includeKnown || !placeByTenant.containsKey(name)) {
        locate(name, tenant);
      }
    });
    tables.forEach((place, served) -> {
      if (!place.equals(placeByTenant.get(served.tenant))) {
        tables.remove(place);
        served.stop();
        if (selected) {
          log.info(
              "The relay {} has stopped, because its tenant was removed or has moved",
              relayName(served.tenant));
        }
      }
    });
    tenants.forEach((name, tenant) -> {
      Place place = placeByTenant.get(name);
      if (place != null) {
        tables.computeIfAbsent(
            place, unused -> new ServedTable(name, tenant.access().source(), place.login()));
      }
    });
    Map<String, List<ServedTable>> index = new HashMap<>();
    tables.forEach((place, served) ->
        index.computeIfAbsent(place.location(), unused -> new ArrayList<>()).add(served));
    byLocation = index;
  }

  private void locate(String name, ApplicationDatabase tenant) {
    try {
      if (selected || tenant.access().hasRow(TABLE, "1 = 1")) {
        placeByTenant.put(
            name,
            tenant
                .access()
                .withAutoCommit(it -> new Place(table.location(it), DatabaseLogin.read(it))));
      } else {
        placeByTenant.remove(name);
      }
      failingTenants.remove(name);
    } catch (SQLException e) {
      if (failingTenants.add(name) && !closed) {
        log.warn(
            "The table escrow_outbox of {} cannot be read yet: {}",
            relayName(name),
            e.getMessage());
      }
    }
  }

  private String relayName(String tenant) {
    return tenant.isEmpty() ? client.group() : client.group() + "/" + tenant;
  }

  public List<OutboxRelay> relays() {
    return tables.values().stream().flatMap(served -> Stream.ofNullable(served.relay)).toList();
  }

  @Override
  public void close() {
    closed = true;
    tables.values().stream()
        .map(served ->
            CompletableFuture.runAsync(served::stop, it -> DaemonThreads.start("stop", it)))
        .toList()
        .forEach(CompletableFuture::join);
  }

  /** A table and its relay, which starts on first use. */
  private final class ServedTable {
    private final String tenant;
    private final DataSource source;
    private final String instance;
    private final Set<String> users = ConcurrentHashMap.newKeySet();
    private volatile @Nullable OutboxRelay relay;
    private boolean stopped;

    private ServedTable(String tenant, DataSource source, DatabaseLogin login) {
      this.tenant = tenant;
      this.source = source;
      this.instance = login.instance();
      users.add(login.user());
    }

    /** A proxy may select the server by user, so each user must have reached the relay's server. */
    private boolean isReachedBy(DatabaseLogin login) {
      if (instance.equals(login.instance())) {
        users.add(login.user());
      }
      return users.contains(login.user());
    }

    private synchronized Optional<OutboxRelay> start() {
      if (relay == null && !stopped && !closed) {
        relay =
            active
                ? OutboxRelay.start(relayName(tenant), source, table, client.get())
                : OutboxRelay.startPassive(relayName(tenant), source, table, client.get());
      }
      return Optional.ofNullable(relay);
    }

    private void stop() {
      OutboxRelay running;
      synchronized (this) {
        stopped = true;
        running = relay;
        relay = null;
      }
      if (running != null) {
        running.close();
      }
    }
  }
}
