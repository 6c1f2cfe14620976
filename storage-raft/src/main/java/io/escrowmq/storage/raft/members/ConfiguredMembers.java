package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the configured members and number of shards with those of the cluster, which take
 * precedence. A {@linkplain VersionedList#isProvisional provisional} list gives way to the list of
 * any cluster among its members. Thread-safe.
 */
public final class ConfiguredMembers {

  private static final Logger log = LoggerFactory.getLogger(ConfiguredMembers.class);

  /**
   * How long to wait for a heartbeat from another member. Members exchange heartbeats twice a
   * second.
   */
  private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(2);

  private final List<Endpoint> configured;
  private final Endpoint self;
  private final MemberList list;

  /**
   * Holds the list of a cluster that has never committed one, so that its servers stay a cluster
   * when their settings already name the servers that are to be added.
   */
  private final Path initialFile;

  private volatile int impliedShards;
  private long comparedVersion;

  /**
   * The configured members are used for the first start and to discover the other members.
   *
   * @param shards the number of shards in the settings or in the directory, whichever is higher
   */
  public ConfiguredMembers(
      List<Endpoint> configured, Endpoint self, MemberList list, Path directory, int shards) {
    this.configured = configured;
    this.self = self;
    this.list = list;
    this.initialFile = directory.resolve("initial-members");
    this.impliedShards = shards;
  }

  /** Returns the cluster's number of shards. Does not block. */
  public int shards() {
    return list.current().shards(impliedShards);
  }

  /** Whether this server has neither an agreed list nor data, so that any cluster may take it. */
  public boolean isNew() {
    return list.current().version() == 0 && !Files.exists(initialFile.resolveSibling("shard-0"));
  }

  /** Replaces a provisional list with the list under which this server's replicas have run. */
  public void recallInitialMembers() {
    readInitial().filter(this::isAmongConfigured).ifPresent(list::replaceProvisional);
  }

  /** Replaces a provisional list, and the number of shards, with those of a member's cluster. */
  public void onHeartbeat(MemberState other) {
    VersionedList theirs = other.members();
    if (list.current().isProvisional() && (theirs.version() > 0 || isAmongConfigured(theirs))) {
      impliedShards = other.shards().size();
      list.replaceProvisional(theirs);
    }
  }

  private boolean isAmongConfigured(VersionedList initial) {
    return initial.version() == 0
        && !initial.isProvisional()
        && configured.containsAll(initial.members());
  }

  private Optional<VersionedList> readInitial() {
    try {
      return Files.exists(initialFile)
          ? Optional.of(VersionedList.parse(Files.readString(initialFile).strip()))
          : Optional.empty();
    } catch (IOException e) {
      log.warn("{} cannot be read; the list will come from the other members", initialFile, e);
      return Optional.empty();
    }
  }

  private void recordInitial(VersionedList initial) {
    try {
      if (!readInitial().equals(Optional.of(initial))) {
        AtomicFileWriter.write(initialFile, initial.text());
      }
    } catch (IOException e) {
      log.warn("{} cannot be written; the list will come from the other members", initialFile, e);
    }
  }

  /**
   * If this server has no data and is configured as the only member, waits briefly for a heartbeat
   * with a member list. The server may have lost its disk after other members were added, and must
   * then not start an empty store alongside theirs.
   */
  public void awaitOthers() {
    CountDownLatch listChanged = new CountDownLatch(1);
    list.onChange(listChanged::countDown);
    if (list.current().version() == 0 && configured.size() == 1) {
      try {
        boolean _ = listChanged.await(DISCOVERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Records a list that was never committed, or logs a warning if the configured members differ
   * from the committed list. Each version of the list is compared only once. With a recorded map,
   * servers come and go without a restart of the others, so differing settings are normal.
   */
  public synchronized void compare() {
    VersionedList now = list.current();
    if (now.version() == 0 && !now.isProvisional()) {
      recordInitial(now);
    }
    if (now.version() == comparedVersion || now.recordedMap().isPresent()) {
      return;
    }
    comparedVersion = now.version();
    boolean replacementInProgress =
        now.members().size() % 2
            == 0; // a replacement is in progress: one member was removed and another will be added
    if (!replacementInProgress
        && now.members().contains(self)
        && !Set.copyOf(now.members()).equals(Set.copyOf(configured))) {
      log.warn(
          "this server uses the agreed member list, which differs from its settings. Update"
              + " the settings: escrowmq.storage.raft.members={}",
          now.names());
    }
  }
}
