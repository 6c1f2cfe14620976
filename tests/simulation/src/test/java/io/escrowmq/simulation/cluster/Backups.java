package io.escrowmq.simulation.cluster;

import java.util.ArrayList;
import java.util.List;

/** The backups of one store's present history. */
final class Backups<T> {
  private final List<T> oldestFirst = new ArrayList<>();

  void add(T backup) {
    oldestFirst.add(backup);
  }

  /**
   * Returns the newest backup for an even choice, and otherwise any. Discards the later backups.
   */
  T returnTo(int choice) {
    if (choice % 2 == 1) {
      oldestFirst.subList(choice / 2 % oldestFirst.size() + 1, oldestFirst.size()).clear();
    }
    return oldestFirst.getLast();
  }
}
