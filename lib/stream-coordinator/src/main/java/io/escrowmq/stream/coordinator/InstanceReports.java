package io.escrowmq.stream.coordinator;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The reports of a stream application's instances that a broker keeps only in memory: each task's
 * {@link ReadEvents.Report frontiers}, and the reason for a stalled watermark. Instances repeat
 * their reports, so a restart of the broker loses nothing. All times are by one monotonic clock.
 * Thread-safe.
 */
public final class InstanceReports {
  /**
   * How long a topology must have no instance before instances with another topology may take over.
   */
  public static final long ABANDONED_AFTER_MS = 10_000;

  /** How long a stall is reported. Instances repeat their report much sooner. */
  private static final long STALL_REPORT_MS = 5_000;

  private static final int MAX_STALL_LENGTH = 1_000;

  private final Map<TaskName, Map<String, Long>> frontiers = new ConcurrentHashMap<>();
  private volatile Stall stall = new Stall("", 0);
  private volatile long memberSeenMs;

  private record Stall(String reason, long atMs) {}

  /**
   * Called when a plan has been stored or loaded. Discards the reported frontiers, because they do
   * not hold for inputs that a new plan adds.
   */
  public void planChanged(long nowMs) {
    frontiers.clear();
    memberSeen(nowMs);
  }

  /** Called when an instance with the current plan has made a request. */
  public void memberSeen(long nowMs) {
    memberSeenMs = nowMs;
  }

  /** Whether the current plan has had no instance for {@link #ABANDONED_AFTER_MS}. */
  public boolean isAbandoned(TaskAssignment assignment, long nowMs) {
    return assignment.members().isEmpty() && nowMs - memberSeenMs >= ABANDONED_AFTER_MS;
  }

  /**
   * Records the reports of a request. The sender need not own the reported tasks, because a
   * frontier stays valid when its task moves to another instance. Frontiers of another revision are
   * dropped: they may describe a replaced plan, or commits that a restore has undone. Their sender
   * takes its tasks again, and then repeats the frontiers that still hold.
   *
   * @param assignment must not change during the call
   */
  public void add(ReadEvents request, TaskAssignment assignment, long nowMs) {
    ReadEvents.Options options = request.options();
    boolean current = request.revision() == assignment.revision();
    for (ReadEvents.Report report : options.reports()) {
      Map<String, Long> values = report.frontiers();
      if (values.size() > Plan.MAX_ELEMENTS + 1
          || values.keySet().stream().anyMatch(it -> it.length() > 64)) {
        throw new StreamRejectedException(
            "a task reports more frontiers than a topology can have, or their names are too long",
            "Use a release of escrowmq-streams that is compatible with the server.");
      }
      if (current && Collections.binarySearch(assignment.tasks(), report.name()) >= 0) {
        frontiers.put(report.name(), values);
      }
    }
    String reason = options.stall();
    if (!reason.isEmpty()) {
      stall =
          new Stall(
              reason
                  .substring(0, Math.min(reason.length(), MAX_STALL_LENGTH))
                  .replaceAll("\\p{Cntrl}+", " "),
              nowMs);
    }
  }

  /**
   * Returns a task's progress with its frontiers among the watermarks. The progress is read last,
   * so that it includes all commits that the frontiers imply.
   */
  public TaskRow.Progress addFrontiers(TaskName task, Supplier<TaskRow.Progress> committed) {
    Map<String, Long> reported = frontiers.get(task);
    TaskRow.Progress progress = committed.get();
    if (reported == null) {
      return progress;
    }
    Map<String, Long> watermarks = new HashMap<>(reported);
    watermarks.putAll(progress.watermarks());
    return new TaskRow.Progress(progress.positions(), watermarks, progress.activeMs());
  }

  /** Returns the reason for a stall that an instance has recently reported, or an empty string. */
  public String stall(long nowMs) {
    Stall last = stall;
    return nowMs - last.atMs() < STALL_REPORT_MS ? last.reason() : "";
  }
}
