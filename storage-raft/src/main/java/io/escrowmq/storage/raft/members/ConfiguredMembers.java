package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the configured members with the member list that was committed through Raft, which takes
 * precedence. Thread-safe.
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
  private long comparedVersion;

  /** The configured members are used for the first start and to discover the other members. */
  public ConfiguredMembers(List<Endpoint> configured, Endpoint self, MemberList list) {
    this.configured = configured;
    this.self = self;
    this.list = list;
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
   * Logs a warning if the configured members differ from the committed member list. Each version of
   * the list is compared only once.
   */
  public synchronized void compare() {
    MemberList.VersionedList now = list.current();
    if (now.version() == comparedVersion) {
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
