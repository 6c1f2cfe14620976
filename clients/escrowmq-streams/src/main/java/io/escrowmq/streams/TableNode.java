package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.internal.EventTimeSource;
import io.escrowmq.streams.internal.KeyExpiry;
import io.escrowmq.streams.internal.MessageParts;
import io.escrowmq.streams.internal.StepNames;
import io.escrowmq.streams.internal.TopologyNode;
import io.escrowmq.streams.runtime.CompiledTopology;
import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateKey;
import io.escrowmq.streams.runtime.StateQueries;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A table, which forwards its changes to downstream steps and defines how its store is read. */
final class TableNode<K, V> implements Table<K, V> {
  private final TopologyGraph graph;
  private final TopologyNode node;
  private final Format<V> values;
  private final TableQuery.Source<K, V> source;
  private final List<Listener<V>> listeners;

  /**
   * The writer of the table's rows. Null for a table of windows, and for the state of a processor.
   */
  private final @Nullable TableRows<K, V> rows;

  /**
   * The origin of the event time of the table's changes. Null for the state of a processor, which
   * can only be queried.
   */
  private @Nullable EventTimeSource eventTimeSource;

  /**
   * True once another step uses the table. From then on, {@code deleteWhen} and {@code expireAfter}
   * are rejected.
   */
  private boolean used;

  /**
   * A window without its key. Its string form is the suffix that follows the key in an output
   * topic.
   */
  record Span(long startMs, long endMs) implements Comparable<Span> {
    /** The placeholder that is used as the window of a row in a table without windows. */
    static final Span NONE = new Span(Long.MIN_VALUE, Long.MIN_VALUE);

    /** Returns the window of a slot whose two numbers are the end and the start. */
    static Span of(StateSlot slot) {
      return new Span(slot.second(), slot.first());
    }

    @Override
    public int compareTo(Span other) {
      return startMs != other.startMs
          ? Long.compare(startMs, other.startMs)
          : Long.compare(endMs, other.endMs);
    }

    @Override
    public String toString() {
      return "/" + Instant.ofEpochMilli(startMs) + "/" + Instant.ofEpochMilli(endMs);
    }
  }

  /** Receives each new value and each deletion. */
  interface Listener<V> {
    void changed(@Nullable Span window, @Nullable V value, ProcessingContext context);
  }

  TableNode(
      TopologyGraph graph,
      TopologyNode node,
      @Nullable EventTimeSource eventTimeSource,
      Format<V> values,
      TableQuery.Source<K, V> source,
      @Nullable TableRows<K, V> rows) {
    this.graph = graph;
    this.node = node;
    this.eventTimeSource = eventTimeSource;
    this.values = requireNonNull(values, "the format");
    this.source = source;
    this.rows = rows;
    this.listeners = rows == null ? new ArrayList<>() : rows.listeners;
  }

  /** Creates a table without windows. */
  static <K, V> TableNode<K, V> of(
      TopologyNode node, TopologyGraph graph, TableRows<K, V> rows, Format<V> values) {
    return new TableNode<>(
        graph,
        node,
        EventTimeSource.behind(rows.step.name(), 0),
        values,
        sourceOf(rows.store, rows.keys, rows.read),
        rows);
  }

  /** Defines how a store with one row for each key is read. */
  static <K, V> TableQuery.Source<K, V> sourceOf(
      StateStore store, Format<K> keys, Function<byte[], V> read) {
    return new TableQuery.Source<>(
        store,
        keys,
        (key, window) -> StandardFormats.decoded(keys, key.bytes()),
        key -> new StateKey(keys.encode(key)),
        state -> {
          NavigableMap<Span, byte[]> row = new TreeMap<>();
          Optional.ofNullable(state.get(StateSlot.ONLY)).ifPresent(it -> row.put(Span.NONE, it));
          return row;
        },
        read);
  }

  TopologyGraph graph() {
    return graph;
  }

  TopologyNode node() {
    return node;
  }

  Format<V> values() {
    return values;
  }

  /** Returns the name of the table's store. */
  String name() {
    return source.store().name();
  }

  /**
   * Returns the origin of the event time of the table's changes, and marks the table as used by
   * another step. Throws for the state of a processor.
   */
  EventTimeSource eventTimeSource() {
    if (eventTimeSource == null) {
      throw new IllegalArgumentException(
          "the state of processor " + name() + " can only be queried; use the processor's results");
    }
    used = true;
    return eventTimeSource;
  }

  /**
   * Returns the writer of the table's rows, and marks the table as used. Throws for a table of
   * windows.
   */
  TableRows<K, V> rows() {
    eventTimeSource();
    if (rows == null) {
      throw new IllegalArgumentException(
          "a table of windows cannot be joined, filtered, mapped or regrouped, and its windows"
              + " delete themselves; call changes(), and continue with that stream");
    }
    return rows;
  }

  /** Decodes the key of the row that is being processed. Only for a table without windows. */
  K key(ProcessingContext context) {
    return source.keyOf().apply(context.key(), Span.NONE);
  }

  Optional<byte[]> encoded(@Nullable V value) {
    return value == null ? Optional.empty() : Optional.of(values.encode(value));
  }

  boolean isFollowed() {
    return !listeners.isEmpty();
  }

  /** Forwards a change of a window of the current key. A null value is a deletion. */
  void changed(Span window, @Nullable V value, ProcessingContext context) {
    for (int i = 0; i < listeners.size(); i++) {
      listeners.get(i).changed(window, value, context);
    }
  }

  /** Adds a listener to a table without windows. */
  void listen(Listener<V> listener) {
    rows().listeners.add(listener);
  }

  /** Adds a listener that accesses a store for the row's key. */
  void listen(StateStore store, Listener<V> listener) {
    rows().use(store);
    listen(listener);
  }

  @Override
  public Stream<V> changes() {
    StreamNode<V> changes = stream("changes", values);
    listeners.add((window, value, context) -> {
      if (value != null) {
        changes.accept(value, context);
      }
    });
    return changes;
  }

  @Override
  public <R> Stream<R> changes(BiFunction<K, V, R> change, Format<R> format) {
    StreamNode<R> changes = stream("changes", format);
    listeners.add((window, value, context) -> {
      if (value != null) {
        changes.accept(change.apply(key(window, context), value), context);
      }
    });
    return changes;
  }

  @Override
  public <R> Stream<R> changesAndDeletions(BiFunction<K, @Nullable V, R> change, Format<R> format) {
    StreamNode<R> changes = stream("changes and deletions", format);
    listeners.add((window, value, context) ->
        changes.accept(change.apply(key(window, context), value), context));
    return changes;
  }

  private K key(@Nullable Span window, ProcessingContext context) {
    return source.keyOf().apply(context.key(), window == null ? Span.NONE : window);
  }

  private <R> StreamNode<R> stream(String label, Format<R> format) {
    EventTimeSource time = eventTimeSource();
    return new StreamNode<>(graph, graph.node(label, node), format, time);
  }

  @Override
  public void to(String topic) {
    eventTimeSource();
    graph.node("to " + graph.output(topic), node);
    listeners.add((window, value, context) -> {
      byte[] body = value == null ? new byte[0] : values.encode(value);
      MessageParts message =
          value != null && StandardFormats.hasMetadata(values)
              ? StandardFormats.parts(values, body)
              : null;
      if (value != null && (message == null ? body : message.body()).length == 0) {
        throw new IllegalArgumentException(
            "a value of "
                + name()
                + " is encoded as zero bytes, and an empty message would delete its key");
      }
      if (StandardFormats.hasMetadata(values)) {
        sendMessage(topic, window, message, context);
      } else {
        context.sendLatest(topic, source.store(), window == null ? "" : window, body);
      }
    });
  }

  /**
   * Sends a row with its metadata, or a deletion. Every update of such a row is sent, whereas for a
   * row without metadata only the last update in each commit is sent.
   */
  private static void sendMessage(
      String topic, @Nullable Span window, @Nullable MessageParts row, ProcessingContext context) {
    String key = Format.text().decode(context.key().bytes()) + (window == null ? "" : window);
    new MessageParts(
            key, row == null ? "" : row.properties(), row == null ? new byte[0] : row.body())
        .send(topic, context);
  }

  @Override
  public Table<K, V> filter(String store, BiPredicate<K, V> test) {
    return derived("filter", store, (key, value) -> test.test(key, value) ? value : null, values);
  }

  @Override
  public <R> Table<K, R> map(String store, BiFunction<K, V, R> change, Format<R> format) {
    return derived(
        "map",
        store,
        (key, value) ->
            StandardFormats.requirePresent(change.apply(key, value), "the result of map"),
        format);
  }

  private <R> Table<K, R> derived(
      String kind, String store, BiFunction<K, V, @Nullable R> change, Format<R> format) {
    TableRows<K, V> own = rows();
    graph.registerName(store, kind + " of " + name(), false);
    graph.compatibility().derivesFrom(store, List.of(name()));
    TableRows<K, R> result =
        new TableRows<>(
            own.step,
            StateStore.ofValues(store),
            own.keys,
            it -> StandardFormats.decoded(format, it));
    result.storesOfExpiry = own.storesOfExpiry;
    listen(
        result.store,
        (window, value, context) -> {
          R next = value == null ? null : change.apply(key(context), value);
          result.put(next == null ? null : format.encode(next), context);
        });
    return new TableNode<>(
        graph,
        graph.node(kind + " " + store, node),
        eventTimeSource(),
        format,
        sourceOf(result.store, result.keys, result.read),
        result);
  }

  @Override
  public <G> GroupedTable<G, V> groupBy(BiFunction<K, V, @Nullable G> group, Format<G> groups) {
    rows();
    return new GroupedTableNode<>(this, group, requireNonNull(groups, "the format of keys"));
  }

  @Override
  public <T, R> Table<K, R> join(
      String store, Table<K, T> other, BiFunction<V, T, R> joiner, Format<R> format) {
    return this.<T, R>joinWith(
            store, StreamJoin.Kind.INNER, other, StreamJoin.ofBoth(joiner), format)
        .byKey();
  }

  @Override
  public <T, R> Table<K, R> leftJoin(
      String store, Table<K, T> other, BiFunction<V, @Nullable T, R> joiner, Format<R> format) {
    return this.<T, R>joinWith(
            store, StreamJoin.Kind.LEFT, other, StreamJoin.ofLeft(joiner), format)
        .byKey();
  }

  @Override
  public <T, R> Table<K, R> outerJoin(
      String store,
      Table<K, T> other,
      BiFunction<@Nullable V, @Nullable T, R> joiner,
      Format<R> format) {
    return this.<T, R>joinWith(store, StreamJoin.Kind.OUTER, other, joiner, format).byKey();
  }

  @Override
  public <F, T, R> Table<K, R> join(
      String store,
      Table<F, T> other,
      Function<V, @Nullable F> foreignKey,
      BiFunction<V, T, R> joiner,
      Format<R> format) {
    return this.<T, R>joinWith(
            store, StreamJoin.Kind.INNER, other, StreamJoin.ofBoth(joiner), format)
        .byForeignKey(encoding(foreignKey, other));
  }

  @Override
  public <F, T, R> Table<K, R> leftJoin(
      String store,
      Table<F, T> other,
      Function<V, @Nullable F> foreignKey,
      BiFunction<V, @Nullable T, R> joiner,
      Format<R> format) {
    return this.<T, R>joinWith(
            store, StreamJoin.Kind.LEFT, other, StreamJoin.ofLeft(joiner), format)
        .byForeignKey(encoding(foreignKey, other));
  }

  private <F> Function<V, byte @Nullable []> encoding(
      Function<V, @Nullable F> foreignKey, Table<F, ?> other) {
    Format<F> keys = graph.own(other).rows().keys;
    return value -> {
      F key = foreignKey.apply(value);
      return key == null ? null : keys.encode(key);
    };
  }

  private <T, R> TableJoin<K, V, T, R> joinWith(
      String store,
      StreamJoin.Kind kind,
      Table<?, T> other,
      BiFunction<@Nullable V, @Nullable T, R> joiner,
      Format<R> format) {
    return new TableJoin<K, V, T, R>(store, kind, this, graph.own(other), joiner, format);
  }

  @Override
  public Table<K, V> deleteWhen(Predicate<V> test) {
    TableRows<K, V> own = deletable("deleteWhen");
    graph.node("delete when", node);
    own.deleteWhen = own.deleteWhen == null ? test : own.deleteWhen.or(test);
    return this;
  }

  @Override
  public Table<K, V> expireAfter(Duration lifetime) {
    long lifetimeMs = WindowDefinition.millis("the lifetime of a key", lifetime, 1);
    TableRows<K, V> own = deletable("expireAfter");
    KeyExpiry expiry =
        new KeyExpiry(
            StepNames.of("expiry", name()),
            lifetimeMs,
            graph.storeHints().arrivalExpiryStores().contains(name()));
    graph.node("expire after " + lifetime, node);
    graph.registerName(expiry.store().name(), "expiry of " + name(), false);
    own.expiry = expiry;
    own.step.use(expiry.store());
    own.storesOfExpiry.add(own.store);
    CompiledTopology.Sink<KeyState> delete = (state, context) -> own.put(null, context);
    CompiledTopology.Sink<KeyState> keep = (state, context) -> expiry.clear(context);
    graph.add(
        new CompiledTopology.TimerStep(
            expiry.store(),
            List.of(own.step.name()),
            delete,
            keep,
            0,
            own.storesOfExpiry,
            0,
            state -> Optional.empty()));
    eventTimeSource =
        requireNonNull(eventTimeSource).and(EventTimeSource.behind(expiry.store().name(), 0));
    return this;
  }

  private TableRows<K, V> deletable(String method) {
    boolean wasUsed = used;
    TableRows<K, V> own = rows();
    used = wasUsed;
    if (!own.ownsRows) {
      throw new IllegalArgumentException(
          "%s is computed from other tables, and its rows follow theirs; call %s() on those tables, or use filter()"
              .formatted(name(), method));
    }
    if (used) {
      throw new IllegalArgumentException(
          "%s() changes the table %s itself; call it before other steps use the table"
              .formatted(method, name()));
    }
    return own;
  }

  TableQuery<K, V> query(Supplier<StateQueries> state) {
    return new TableQuery<>(source, state);
  }

  @Override
  public String toString() {
    return node.label();
  }
}
