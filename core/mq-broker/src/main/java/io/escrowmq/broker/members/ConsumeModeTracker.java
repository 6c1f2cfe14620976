package io.escrowmq.broker.members;

import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects groups that read one topic both by POP and by pull. Each mode ignores the messages that
 * are in flight in the other mode, so such a group handles many messages twice. Heartbeats do not
 * show the mode, because the broker chooses the mode for official push consumers. Thread-safe;
 * never blocks.
 */
public final class ConsumeModeTracker {

  private static final Logger log = LoggerFactory.getLogger(ConsumeModeTracker.class);

  /** A mode counts as in use for this long after a request. Longer than a client's long poll. */
  static final long MODE_TIMEOUT_MS = 45_000;

  /** The two ways to consume. */
  public enum Mode {
    POP,
    PULL
  }

  private final TimeSource time;
  private final Map<String, Map<String, TopicUse>> groups = new ConcurrentHashMap<>();

  ConsumeModeTracker(TimeSource time) {
    this.time = time;
  }

  /** Records a valid request of a group. */
  public void record(String group, String topic, Mode mode) {
    long nowMs = time.steadyMs();
    TopicUse use =
        groups
            .computeIfAbsent(group, _ -> new ConcurrentHashMap<>())
            .computeIfAbsent(topic, _ -> new TopicUse(mode, nowMs));
    if (use.becomesMixed(mode, nowMs)) {
      log.warn(
          "Group {} reads topic {} both by POP and by queue, so messages are handled twice. Use one"
              + " mode for all clients of the group",
          group,
          topic);
    }
  }

  /** Whether the group's last recorded request for the topic was a pop. */
  public boolean lastPopped(String group, String topic) {
    TopicUse use = groups.getOrDefault(group, Map.of()).get(topic);
    return use != null && use.lastMode() == Mode.POP;
  }

  /** Returns the topics that the group currently reads in both modes, sorted. */
  public List<String> mixedTopics(String group) {
    long nowMs = time.steadyMs();
    return groups.getOrDefault(group, Map.of()).entrySet().stream()
        .filter(it -> it.getValue().isMixed(nowMs))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** Returns the topics for which the group has sent a request recently. */
  public List<String> activeTopics(String group) {
    long nowMs = time.steadyMs();
    return groups.getOrDefault(group, Map.of()).entrySet().stream()
        .filter(it -> !it.getValue().isIdle(nowMs))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Records that a consumer, after a request, still waits for the topic's messages. */
  public void recordWait(String group, String topic) {
    TopicUse use = groups.getOrDefault(group, Map.of()).get(topic);
    if (use != null) {
      use.renew(time.steadyMs());
    }
  }

  void onLastMemberLeft(String group) {
    groups.getOrDefault(group, Map.of()).values().forEach(TopicUse::end);
  }

  long inUseForMs(String group) {
    long nowMs = time.steadyMs();
    return groups.getOrDefault(group, Map.of()).values().stream()
        .mapToLong(it -> it.remainingMs(nowMs))
        .reduce(0, Math::max);
  }

  /** Forgets the topics that their groups no longer read. */
  public void expire() {
    long nowMs = time.steadyMs();
    groups.values().forEach(topics -> topics.values().removeIf(use -> use.isIdle(nowMs)));
    groups.values().removeIf(Map::isEmpty);
  }

  /**
   * The modes in which one group reads one topic. A single change of mode is a switch-over; a
   * second change within {@link #MODE_TIMEOUT_MS} means that both modes are in use.
   */
  private static final class TopicUse {
    private Mode lastMode;
    private long lastRequestMs;
    private long lastChangeMs;
    private int recentChanges;
    private boolean ended;

    TopicUse(Mode mode, long nowMs) {
      this.lastMode = mode;
      this.lastRequestMs = nowMs;
    }

    synchronized boolean becomesMixed(Mode mode, long nowMs) {
      renew(nowMs);
      if (mode == lastMode) {
        return false;
      }
      boolean wasMixed = isMixed(nowMs);
      recentChanges = nowMs - lastChangeMs < MODE_TIMEOUT_MS ? Math.min(2, recentChanges + 1) : 1;
      lastChangeMs = nowMs;
      lastMode = mode;
      return !wasMixed && isMixed(nowMs);
    }

    synchronized void renew(long nowMs) {
      lastRequestMs = nowMs;
      ended = false;
    }

    synchronized void end() {
      ended = true;
    }

    synchronized long remainingMs(long nowMs) {
      return ended ? 0 : MODE_TIMEOUT_MS - (nowMs - lastRequestMs);
    }

    synchronized Mode lastMode() {
      return lastMode;
    }

    synchronized boolean isMixed(long nowMs) {
      return recentChanges == 2 && nowMs - lastChangeMs < MODE_TIMEOUT_MS;
    }

    synchronized boolean isIdle(long nowMs) {
      return nowMs - lastRequestMs >= MODE_TIMEOUT_MS;
    }
  }
}
