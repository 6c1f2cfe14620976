package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.streams.runtime.responses.ResponseFutures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed state of an application, whichever instances own its tasks. Thread-safe;
 * blocks.
 *
 * @param brokers the brokers by name
 */
public record StateQueries(String application, Layout layout, Map<String, StreamRequests> brokers) {
  private static final int MIN_PAGE_ROWS = 16;

  /**
   * Asks the brokers where an application's state is stored, without registering a topology.
   *
   * @param check receives the steps of the application's stored topology, and throws to reject them
   */
  public static StateQueries discover(
      String application, List<StreamRequests> candidates, Consumer<Open.StoredSteps> check) {
    Map<String, StreamRequests> brokers = new HashMap<>();
    Layout layout = null;
    for (StreamRequests broker : candidates) {
      Open.Answer answer =
          ResponseFutures.await(broker.open(new Open(application, Optional.empty())));
      brokers.put(answer.broker(), broker);
      if (answer.layout().filter(Layout::complete).isPresent()) {
        layout = answer.layout().orElseThrow();
        check.accept(answer.steps());
      }
    }
    if (layout == null) {
      throw new StreamRejectedException(
          "application " + application + " has no state",
          "Check its name, and start an instance that processes its events.");
    }
    if (!brokers.keySet().containsAll(layout.homes())) {
      throw new IllegalStateException(
          "application %s has state on %s, but the name servers know only %s"
              .formatted(application, layout.homes(), brokers.keySet()));
    }
    return new StateQueries(application, layout, brokers);
  }

  /** Returns the state of a key. */
  public KeyState read(StateStore store, StateKey key) {
    int partition = key.partition(layout.partitions());
    RemoteStateReader stored = stored(partition);
    ReadState.Range range = store.range(partition, key);
    KeyState state = new KeyState(store, key);
    stored
        .allRows(range, stored.firstPages(List.of(range)).get(0))
        .forEach(row -> state.set(store.slotOf(row.key()), row.value()));
    return state;
  }

  /**
   * Passes the state of each key to the visitor until it returns false, in the store's {@linkplain
   * StateStore#keyOrder order of keys}.
   *
   * @param from the first key to visit, which need not exist; null to start at the lowest key
   * @param expectedKeys the number of keys that the visitor probably needs
   */
  public void scan(
      StateStore store, @Nullable StateKey from, int expectedKeys, Predicate<KeyState> visitor) {
    long share = MIN_PAGE_ROWS + 2L * expectedKeys / layout.partitions();
    int pageRows = (int) Math.min(share, ReadState.MAX_ROWS);
    if (from != null && !store.hasSlots()) {
      // A range read starts after the given row. In a store with one row per key, that would skip
      // the first key, so the first key is read separately.
      KeyState first = read(store, from);
      if (first.get(StateSlot.ONLY) != null && !visitor.test(first)) {
        return;
      }
    }
    PriorityQueue<Cursor> cursors =
        new PriorityQueue<>(Comparator.comparing(Cursor::key, store.keyOrder()));
    open(store, from, pageRows).stream().filter(Cursor::hasRow).forEach(cursors::add);
    while (!cursors.isEmpty()) {
      Cursor lowest = cursors.remove();
      if (!visitor.test(lowest.take())) {
        return;
      }
      if (lowest.hasRow()) {
        cursors.add(lowest);
      }
    }
  }

  /** Reads the first page of each partition, with one request for each broker if possible. */
  private List<Cursor> open(StateStore store, @Nullable StateKey from, int pageRows) {
    Map<RemoteStateReader, List<ReadState.Range>> ranges = new HashMap<>();
    for (int partition = 0; partition < layout.partitions(); partition++) {
      byte[] after = from == null ? new byte[0] : store.range(partition, from).prefix();
      ranges
          .computeIfAbsent(stored(partition), it -> new ArrayList<>())
          .add(new ReadState.Range(store.prefix(partition), after, pageRows));
    }
    List<Cursor> cursors = new ArrayList<>();
    ranges.forEach((stored, asked) -> {
      List<ReadState.Page> pages = stored.pages(asked);
      for (int i = 0; i < asked.size(); i++) {
        cursors.add(new Cursor(store, stored, asked.get(i), pages.get(i)));
      }
    });
    return cursors;
  }

  private RemoteStateReader stored(int partition) {
    return new RemoteStateReader(
        requireNonNull(brokers.get(layout.homeOf(partition))), application, layout.id(), List.of());
  }

  /** The position of a scan in one partition. */
  private static final class Cursor {
    private final StateStore store;
    private final RemoteStateReader stored;
    private final ReadState.Range range;
    private final Deque<ReadState.Row> rows = new ArrayDeque<>();
    private ReadState.Page page;

    Cursor(
        StateStore store, RemoteStateReader stored, ReadState.Range range, ReadState.Page first) {
      this.store = store;
      this.stored = stored;
      this.range = range;
      this.page = first;
      rows.addAll(first.rows());
    }

    boolean hasRow() {
      if (rows.isEmpty() && page.more()) {
        int count = page.rows().size();
        // Double the page size, because one key may have many more rows than the first page had.
        int most = Math.min(ReadState.MAX_ROWS, Math.max(range.most(), 2 * count));
        page =
            stored.pageAfter(
                new ReadState.Range(range.prefix(), range.after(), most),
                page.rows().get(count - 1));
        rows.addAll(page.rows());
      }
      return !rows.isEmpty();
    }

    StateKey key() {
      return store.keyOf(rows.element().key());
    }

    /** Returns the next key with all its rows. */
    KeyState take() {
      KeyState state = new KeyState(store, key());
      do {
        ReadState.Row row = rows.remove();
        state.set(store.slotOf(row.key()), row.value());
      } while (store.hasSlots() && hasRow() && key().equals(state.key()));
      return state;
    }
  }
}
