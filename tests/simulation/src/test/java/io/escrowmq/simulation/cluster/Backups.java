package io.escrowmq.simulation.cluster;

import java.util.NavigableMap;
import java.util.TreeMap;

/** The backups of one store's present history. All stores are backed up at the same moments. */
final class Backups<T> {
  private final NavigableMap<Integer, T> byMoment = new TreeMap<>();
  private int moments;

  void add(T backup) {
    byMoment.put(moments++, backup);
  }

  /**
   * Returns the newest backup for an even choice. An odd choice selects any moment, which is the
   * same for all stores, and discards the later backups.
   */
  T returnTo(int choice) {
    if (choice % 2 == 1) {
      byMoment.tailMap(choice / 2 % moments, false).clear();
    }
    return byMoment.lastEntry().getValue();
  }
}
