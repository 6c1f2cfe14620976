package io.escrowmq.streams;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.StateKey;
import io.escrowmq.streams.runtime.StateQueries;
import io.escrowmq.streams.runtime.StateStore;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed rows of a table, page by page. Pages are not a consistent snapshot, but a row
 * that exists from the first to the last read is on exactly one page. Immutable and thread-safe.
 *
 * <pre>{@code
 * TableQuery<String, Long> query = streams.query(counts).prefix("/shop/");
 * TableQuery.Page<String, Long> page = query.page(100);
 * page.next().ifPresent(cursor -> query.page(100, cursor));
 * }</pre>
 *
 * <p>Methods that read throw {@link StreamsException} if a broker does not respond, or if the
 * table's format cannot read a row.
 */
public final class TableQuery<K, V> {
  private final Source<K, V> source;
  private final Supplier<StateQueries> state;
  private final @Nullable StateKey from;
  private final Predicate<StateKey> inRange;

  /**
   * Some rows of a table.
   *
   * @param rows the rows, in the order of the query
   * @param next the cursor of the next page, or empty if this is the last page. A cursor is
   *     URL-safe text, and is valid on every instance
   */
  public record Page<K, V>(Map<K, V> rows, Optional<String> next) {}

  /**
   * Defines how a table's rows are read from its store.
   *
   * @param keys the format of the store's keys
   * @param keyOf builds the table's key from a store key and a window
   * @param stored maps a table key to its store key
   * @param rows extracts the stored rows of one store key, by window
   */
  record Source<K, V>(
      StateStore store,
      Format<?> keys,
      BiFunction<StateKey, TableNode.Span, K> keyOf,
      Function<K, StateKey> stored,
      Function<KeyState, NavigableMap<TableNode.Span, byte[]>> rows,
      Function<byte[], V> read) {}

  /** The position at which a page starts: the key and the window of its first row. */
  private record Cursor(StateKey key, TableNode.Span window) {
    String text() {
      ByteWriter out =
          new ByteWriter().bytes(key.bytes()).number(window.startMs()).number(window.endMs());
      return Base64.getUrlEncoder().withoutPadding().encodeToString(out.toArray());
    }

    static Cursor parse(String text) {
      try {
        ByteReader in = new ByteReader(Base64.getUrlDecoder().decode(text));
        Cursor cursor =
            new Cursor(new StateKey(in.bytes()), new TableNode.Span(in.number(), in.number()));
        if (in.hasMore()) {
          throw in.malformed("it is too long");
        }
        return cursor;
      } catch (RuntimeException e) {
        throw new IllegalArgumentException("the cursor is not the next() of an earlier page", e);
      }
    }
  }

  TableQuery(Source<K, V> source, Supplier<StateQueries> state) {
    this(source, state, null, key -> true);
  }

  private TableQuery(
      Source<K, V> source,
      Supplier<StateQueries> state,
      @Nullable StateKey from,
      Predicate<StateKey> inRange) {
    this.source = source;
    this.state = state;
    this.from = from;
    this.inRange = inRange;
  }

  /**
   * Restricts the query to the keys between two bounds, in the order of their bytes. The table must
   * have keys in the format {@code text()} or {@code bytes()}, and no windows.
   *
   * @param first the lowest key, inclusive; null for no bound
   * @param last the highest key, inclusive; null for no bound
   */
  public TableQuery<K, V> range(@Nullable K first, @Nullable K last) {
    requireSortedKeys();
    StateKey end = last == null ? null : source.stored().apply(last);
    return restricted(
        first == null ? null : source.stored().apply(first),
        key -> end == null || key.compareTo(end) <= 0);
  }

  /** Restricts the query to the keys that begin with a prefix. See {@link #range}. */
  public TableQuery<K, V> prefix(K prefix) {
    requireSortedKeys();
    StateKey start = storedKey(prefix);
    int length = start.bytes().length;
    return restricted(
        start,
        key ->
            key.bytes().length >= length
                && Arrays.equals(key.bytes(), 0, length, start.bytes(), 0, length));
  }

  private TableQuery<K, V> restricted(@Nullable StateKey start, Predicate<StateKey> test) {
    return new TableQuery<>(source, state, later(start), inRange.and(test));
  }

  private @Nullable StateKey later(@Nullable StateKey other) {
    return other == null || (from != null && from.compareTo(other) > 0) ? from : other;
  }

  private void requireSortedKeys() {
    if (source.store().hasSlots()) {
      throw new IllegalArgumentException(
          "the keys of windows and of a processor's state are not stored in order, so %s has no ranges; read all pages, or the windows of one key"
              .formatted(source.store().name()));
    }
    if (!source.keys().equals(Format.text()) && !source.keys().equals(Format.bytes())) {
      throw new IllegalArgumentException(
          "a range compares the bytes of keys, by which 10 comes before 9; give %s keys in the format text() or bytes(), with numbers padded to one length"
              .formatted(source.store().name()));
    }
  }

  /**
   * Returns the first page, with up to {@code limit} rows. The rows of a table without windows are
   * sorted by the bytes of their keys.
   */
  public Page<K, V> page(int limit) {
    return pageAt(limit, null);
  }

  /** Returns the page that follows the page whose {@link Page#next} is the given cursor. */
  public Page<K, V> page(int limit, String cursor) {
    return pageAt(limit, Cursor.parse(cursor));
  }

  private Page<K, V> pageAt(int limit, @Nullable Cursor start) {
    if (limit < 1) {
      throw new IllegalArgumentException("the limit of a scan must be at least 1, not " + limit);
    }
    PageBuilder page = new PageBuilder(limit, start);
    return read(queries -> {
      queries.scan(source.store(), later(start == null ? null : start.key()), limit, page::add);
      return new Page<>(Collections.unmodifiableMap(page.rows), page.next.map(Cursor::text));
    });
  }

  private final class PageBuilder {
    private final int limit;
    private final @Nullable Cursor start;
    private final Map<K, V> rows = new LinkedHashMap<>();
    private Optional<Cursor> next = Optional.empty();

    PageBuilder(int limit, @Nullable Cursor start) {
      this.limit = limit;
      this.start = start;
    }

    /** Adds the rows of a key, and returns false if the page is complete. */
    boolean add(KeyState key) {
      if (!inRange.test(key.key())) {
        return false;
      }
      NavigableMap<TableNode.Span, byte[]> all = source.rows().apply(key);
      boolean resumes = start != null && start.key().equals(key.key());
      for (Map.Entry<TableNode.Span, byte[]> row :
          (start != null && resumes ? all.tailMap(start.window(), true) : all).entrySet()) {
        if (rows.size() == limit) {
          next = Optional.of(new Cursor(key.key(), row.getKey()));
          return false;
        }
        rows.put(
            source.keyOf().apply(key.key(), row.getKey()), source.read().apply(row.getValue()));
      }
      return true;
    }
  }

  Optional<V> get(K key) {
    StateKey stored = storedKey(key);
    return read(queries ->
        source.rows().apply(queries.read(source.store(), stored)).entrySet().stream()
            .filter(it ->
                it.getKey().equals(TableNode.Span.NONE)
                    || source.keyOf().apply(stored, it.getKey()).equals(key))
            .findFirst()
            .map(it -> source.read().apply(it.getValue())));
  }

  /**
   * Returns the windows of {@code bounds.key()} that start between {@code bounds.start()} and
   * {@code bounds.end()}, inclusive.
   */
  static <K, V> Map<Window<K>, V> windows(TableQuery<Window<K>, V> query, Window<K> bounds) {
    Source<Window<K>, V> source = query.source;
    StateKey stored = query.storedKey(bounds);
    Map<Window<K>, V> found = new LinkedHashMap<>();
    return query.read(queries -> {
      source
          .rows()
          .apply(queries.read(source.store(), stored))
          .forEach((span, row) -> {
            Instant start = Instant.ofEpochMilli(span.startMs());
            if (!start.isBefore(bounds.start()) && !start.isAfter(bounds.end())) {
              found.put(source.keyOf().apply(stored, span), source.read().apply(row));
            }
          });
      return found;
    });
  }

  private StateKey storedKey(K key) {
    StandardFormats.requirePresent(
        key instanceof Window<?> window ? window.key() : key,
        "the key to look up in " + source.store().name());
    return source.stored().apply(key);
  }

  private <T> T read(Function<StateQueries, T> query) {
    try {
      return query.apply(state.get());
    } catch (StreamsException e) {
      throw e;
    } catch (RuntimeException e) {
      throw StreamsException.ofQuery(source.store().name(), e);
    }
  }
}
