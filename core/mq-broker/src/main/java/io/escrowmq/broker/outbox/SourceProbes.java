package io.escrowmq.broker.outbox;

import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The databases that have asked whether they may continue a source. A database that is admitted
 * reports only later, so until then its question is the only evidence of it. Thread-safe.
 */
final class SourceProbes {

  private static final int MAX_SOURCES = 100_000;

  /** By source, least recently probed first. */
  private final SequencedMap<String, LastProbe> probes = new LinkedHashMap<>();

  /** The times are those of a monotonic clock. {@code rivalMs} is another database's last probe. */
  private record LastProbe(String database, long atMs, long rivalMs) {}

  /** Records a probe, and returns whether another database has probed after {@code sinceMs}. */
  synchronized boolean isContested(String source, String database, long nowMs, long sinceMs) {
    while (!probes.isEmpty()
        && (probes.size() >= MAX_SOURCES || probes.firstEntry().getValue().atMs() <= sinceMs)) {
      probes.pollFirstEntry();
    }
    LastProbe last = probes.get(source);
    long rivalMs = Long.MIN_VALUE;
    if (last != null) {
      rivalMs = last.database().equals(database) ? last.rivalMs() : last.atMs();
    }
    probes.putLast(source, new LastProbe(database, nowMs, rivalMs));
    return rivalMs > sinceMs;
  }
}
