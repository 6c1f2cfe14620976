package io.escrowmq.broker.history;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Stores the episodes of findings. An episode is written when it starts or ends, and at checkpoints
 * in between. Changes wait in memory while the store is not writable, so that the store's own
 * outage is recorded. Blocks; not thread-safe.
 */
final class FindingStore {

  static final int MAX_EPISODES = 5_000;

  private static final long CHECKPOINT_INTERVAL_MS = Duration.ofMinutes(15).toMillis();

  /**
   * A finding that was not observed for this long, because the broker was down, starts a new
   * episode.
   */
  private static final long MAX_UNOBSERVED_MS = 2 * CHECKPOINT_INTERVAL_MS;

  private static final Comparator<ObservedFinding> WORSE =
      Comparator.comparing(ObservedFinding::urgent).thenComparingLong(ObservedFinding::count);

  private final Storage storage;
  private final Map<String, FindingEpisode> active = new HashMap<>();
  private final NavigableMap<Bytes, FindingEpisode> unwritten = new TreeMap<>();
  private boolean loaded;
  private long nextWriteMs;

  FindingStore(Storage storage) {
    this.storage = storage;
  }

  void record(long atMs, List<ObservedFinding> present) {
    if (!loaded) {
      all().stream()
          .filter(FindingEpisode::active)
          .forEach(it -> active.put(FindingRows.identity(it.finding()), it));
      loaded = true;
    }
    Set<String> identities =
        present.stream().map(FindingRows::identity).collect(Collectors.toSet());
    Map.copyOf(active)
        .forEach((identity, episode) -> {
          if (!identities.contains(identity)
              || Math.abs(atMs - episode.lastSeenMs()) > MAX_UNOBSERVED_MS) {
            active.remove(identity);
            stage(ended(episode));
            nextWriteMs = 0;
          }
        });
    present.forEach(finding -> observe(atMs, finding));
    if (atMs >= nextWriteMs && flush()) {
      nextWriteMs = atMs + CHECKPOINT_INTERVAL_MS;
    }
  }

  private void observe(long atMs, ObservedFinding finding) {
    String identity = FindingRows.identity(finding);
    if (!active.containsKey(identity)) {
      nextWriteMs = 0;
    }
    FindingEpisode before =
        active.getOrDefault(identity, new FindingEpisode(finding, atMs, atMs, true));
    FindingEpisode episode =
        new FindingEpisode(
            WORSE.compare(finding, before.finding()) > 0 ? finding : before.finding(),
            before.firstSeenMs(),
            Math.max(atMs, before.lastSeenMs()),
            true);
    active.put(identity, episode);
    stage(episode);
  }

  private static FindingEpisode ended(FindingEpisode episode) {
    return new FindingEpisode(
        episode.finding(), episode.firstSeenMs(), episode.lastSeenMs(), false);
  }

  private void stage(FindingEpisode episode) {
    unwritten.put(FindingRows.key(episode), episode);
    if (unwritten.size() > MAX_EPISODES) {
      unwritten.pollLastEntry();
    }
  }

  /** Writes the changed episodes, and returns false if they must wait. */
  boolean flush() {
    if (!unwritten.isEmpty() && storage.maintenance().health().writable()) {
      StoreWrites.inChunks(storage, unwritten.values().stream().map(FindingRows::put).toList());
      unwritten.clear();
    }
    return unwritten.isEmpty();
  }

  List<FindingEpisode> read(long fromMs, long toMs) {
    return all().stream()
        // No finding is known to be active before this broker's first inspection.
        .map(it -> loaded ? it : ended(it))
        .filter(it -> it.firstSeenMs() < toMs && (it.active() || it.lastSeenMs() >= fromMs))
        .toList();
  }

  /**
   * Deletes the episodes that were last seen before the given time, and the oldest ones beyond the
   * limit.
   */
  void trim(long beforeMs) {
    List<FindingEpisode> episodes = new ArrayList<>(all());
    episodes.sort(Comparator.comparingLong(FindingEpisode::lastSeenMs).reversed());
    long kept =
        episodes.stream().limit(MAX_EPISODES).filter(it -> it.lastSeenMs() >= beforeMs).count();
    StoreWrites.inChunks(
        storage,
        episodes.stream()
            .skip(kept)
            .<Mutation>map(it -> new Mutation.Delete(FindingRows.TABLE, FindingRows.key(it)))
            .toList());
  }

  private Collection<FindingEpisode> all() {
    Map<Bytes, FindingEpisode> episodes = new TreeMap<>(unwritten);
    TableScan.all(storage.tables(), FindingRows.TABLE)
        .forEach(row -> episodes.putIfAbsent(row.key(), FindingRows.decode(row)));
    return episodes.values();
  }
}
