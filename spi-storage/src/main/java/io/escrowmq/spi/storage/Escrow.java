package io.escrowmq.spi.storage;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Read access to held messages, or holds: messages that are stored but stay invisible until they
 * are released, such as half messages and delayed messages. Thread-safe. Reads may block for I/O.
 */
public interface Escrow {

  /**
   * Returns the held message with its body, or empty if the id is not currently held.
   *
   * <p>Cost: a lookup, plus the body.
   */
  Optional<HeldMessage> get(HoldId id);

  /**
   * Returns the status of a hold id: held, released, discarded, or unknown. A released or discarded
   * id becomes unknown after {@code StorageSettings.decisionRetention}.
   *
   * <p>Cost: a lookup.
   */
  HoldStatus status(HoldId id);

  /**
   * Returns the holds of the kind whose wake-up time is before the given time, ordered by wake-up
   * time and id, starting after the cursor.
   *
   * <p>Cost: a page, without bodies, even if many holds share one wake-up time. The broker polls
   * the first page, so an engine must not step over all decided holds in each call.
   *
   * @param after the last entry of the previous page; empty for the first page
   * @param beforeMs exclusive, in milliseconds since the epoch
   */
  List<HoldEntry> due(HoldKind kind, Optional<HoldEntry> after, long beforeMs, int limit);

  /**
   * All holds of the kind in id order, beginning after the id.
   *
   * <p>Cost: a page, without bodies.
   */
  List<HoldEntry> scan(HoldKind kind, Optional<HoldId> after, int limit);

  /**
   * Returns the holds of the kind whose message has the key, in id order. One call scans a bounded
   * number of holds, so a page without matches may be followed by more pages. An engine that can
   * match keys without reading each message should override this method.
   *
   * <p>Cost: a page of {@code scanLimit} holds, possibly with their bodies.
   *
   * @param key one of the space-separated words of the KEYS property
   * @param after the hold after which to start; empty to start at the beginning
   * @param scanLimit the maximum number of holds to scan, at least 1. An engine may also scan a
   *     bounded buffer in memory, but returns at most this many matches
   */
  default Matches withKey(HoldKind kind, String key, Optional<HoldId> after, int scanLimit) {
    return Matches.among(
        scan(kind, after, scanLimit),
        scanLimit,
        entry -> get(entry.id()).filter(held -> held.message().keys().contains(key)).isPresent());
  }

  /**
   * The matches among the scanned holds.
   *
   * @param next the last hold scanned, after which to continue; empty if there are no more holds
   */
  record Matches(List<HoldEntry> holds, Optional<HoldId> next) {

    public Matches {
      holds = List.copyOf(holds);
    }

    /**
     * Filters a page of holds.
     *
     * @param limit the page size; a shorter page is the last
     */
    public static Matches among(List<HoldEntry> page, int limit, Predicate<HoldEntry> wanted) {
      return new Matches(
          page.stream().filter(wanted).toList(),
          page.size() < limit ? Optional.empty() : Optional.of(page.getLast().id()));
    }
  }

  /**
   * Returns the released and discarded holds that the store still remembers, in id order, starting
   * after the id.
   *
   * <p>Cost: a page, plus the expired decisions in its range that retention has not deleted yet.
   *
   * @param after the last id of the previous page; empty for the first page
   */
  List<DecidedHold> decided(Optional<HoldId> after, int limit);

  /**
   * Number of live holds by kind and target topic; pairs with no holds are absent.
   *
   * <p>Cost: cheap, in proportion to the number of pairs. The counts are exact, and include every
   * batch that has its receipt. The first call after the store was opened or has reconnected may
   * count all holds, but must not delay writes.
   */
  Map<HoldGroup, Long> counts();

  /**
   * Returns the reader of the holds' sizes, if releasing, discarding or rescheduling a hold costs
   * this engine in proportion to the message's size. The broker then bounds its batches of such
   * changes by bytes. Does not block.
   */
  default Optional<Sizes> sizes() {
    return Optional.empty();
  }

  /** Reads the sizes of held messages. */
  @FunctionalInterface
  interface Sizes {

    /** The size of the messages in a batch of independent changes; exceeded only by one change. */
    long MAX_BATCH_BYTES = 4L << 20;

    /** Returns the size in bytes for each id that is held. Costs one lookup for each id. */
    Map<HoldId, Integer> of(List<HoldId> ids);

    /**
     * Splits independent changes into consecutive batches of at most {@link #MAX_BATCH_BYTES}.
     *
     * @param holdsOf returns the holds that one change affects
     */
    default <T> List<List<T>> split(List<T> changes, Function<T, List<HoldId>> holdsOf) {
      Map<HoldId, Integer> sizes =
          changes.size() < 2
              ? Map.of()
              : of(changes.stream().map(holdsOf).flatMap(List::stream).toList());
      List<List<T>> batches = new ArrayList<>();
      long bytes = 0;
      for (T change : changes) {
        long size = holdsOf.apply(change).stream().mapToLong(id -> sizes.getOrDefault(id, 0)).sum();
        if (batches.isEmpty() || bytes + size > MAX_BATCH_BYTES) {
          batches.add(new ArrayList<>());
          bytes = 0;
        }
        batches.getLast().add(change);
        bytes += size;
      }
      return batches;
    }
  }

  /** The grouping key of {@link #counts()}. */
  record HoldGroup(HoldKind kind, String topic) {}
}
