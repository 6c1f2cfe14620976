package io.escrowmq.sql.operator;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.StringHasher;
import io.escrowmq.sql.row.DecimalScales;
import io.escrowmq.sql.row.RowFormat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.calcite.rel.type.RelDataType;

/** The stores of a script, with their state signatures. */
public final class StateRegistry {
  /**
   * The maximum length of a store name. The streams library allows 48 characters, and the names of
   * a store's steps add a suffix.
   */
  private static final int MAX_NAME_LENGTH = 40;

  private static final int STEP_DIGEST_LENGTH = 7;
  private static final String LINEAGE_LABEL = "; rows ";

  private final Map<String, Store> stores = new LinkedHashMap<>();
  private final List<String> unbounded = new ArrayList<>();

  private final Map<String, StoredSignature> stored = new LinkedHashMap<>();
  private final StateChangeReport report = new StateChangeReport(stored);

  /** The stores whose results have not passed {@link #withCurrentScales} yet. */
  private final List<String> unscaled = new ArrayList<>();

  private boolean expiresKeys;

  /**
   * A store or a step that repartitions.
   *
   * @param declared the signature that the store has in a new job
   * @param signature the same with its lists in the order of the stored state
   * @param inherited {@code signature} without the elements that this version adds
   * @param lineage the tables, views and conditions that select the store's rows
   */
  private record Store(
      String baseName,
      String kind,
      String declared,
      String signature,
      String inherited,
      String lineage) {
    boolean differsOnlyInLineage(Store other) {
      return baseName.equals(other.baseName)
          && signature.equals(other.signature)
          && !lineage.equals(other.lineage);
    }
  }

  StateRegistry() {}

  /** Sets the {@link #storedSignatures} of the previous version, before any store is registered. */
  public void continueFrom(Map<String, String> signatures) {
    signatures.forEach((name, text) -> stored.put(name, StoredSignature.parse(text)));
  }

  public StateChangeReport report() {
    return report;
  }

  /**
   * Registers a store and returns its name. The name is derived from the view or output table that
   * owns the store, so it stays the same when other statements of the script change.
   */
  String add(String owner, String kind, String signature, List<String> lineage) {
    String base = owner.replaceAll("[^A-Za-z0-9_-]", "_") + "-" + kind;
    String name = freeName(base, stores.keySet());
    stores.put(
        name,
        new Store(
            base,
            kind,
            signature,
            signature,
            signature,
            SignatureFormatter.shorten(lineage.toString())));
    report.addStep(name, owner, signature);
    unscaled.add(name);
    return name;
  }

  private static String freeName(String base, Set<String> taken) {
    String name = SignatureFormatter.shorten(base, MAX_NAME_LENGTH);
    for (int i = 2; taken.contains(name); i++) {
      name = SignatureFormatter.shorten(base + "-" + i, MAX_NAME_LENGTH);
    }
    return name;
  }

  /**
   * The positions of a list's elements in the stored rows.
   *
   * @param order the index of the item at each position
   * @param inherited how many of the positions the previous version had
   * @param original how many of the positions the store had when it was created
   */
  record Layout(List<Integer> order, int inherited, int original) {}

  /**
   * Lets a list in a store's signature grow: the stored elements keep their positions, and new
   * elements follow them.
   *
   * @param items the list's elements, followed by any elements that the step can supply but does
   *     not need
   * @param needed the number of the list's elements
   */
  Layout extend(String name, String label, List<String> items, int needed) {
    List<Integer> all = IntStream.range(0, needed).boxed().toList();
    Optional<StoredSignature> before = Optional.ofNullable(stored.get(name));
    List<Integer> inherited =
        before.flatMap(it -> StoredSignature.indexesIn(it.current(), label, items)).orElse(all);
    List<Integer> order = Stream.concat(inherited.stream(), all.stream()).distinct().toList();
    Function<List<Integer>, String> list =
        indexes -> "; " + label + " " + indexes.stream().map(items::get).toList();
    Store store = requireNonNull(stores.get(name));
    stores.put(
        name,
        new Store(
            store.baseName(),
            store.kind(),
            store.declared(),
            store.signature().replace(list.apply(all), list.apply(order)),
            store.inherited().replace(list.apply(all), list.apply(inherited)),
            store.lineage()));
    return new Layout(
        order,
        inherited.size(),
        before
            .flatMap(it -> StoredSignature.indexesIn(it.first(), label, items))
            .orElse(inherited)
            .size());
  }

  /**
   * Returns an operator's results, converted if its stores may have decimals of an earlier scale.
   */
  Relation withCurrentScales(Relation results) {
    boolean changed =
        unscaled.stream()
            .anyMatch(it -> !firstSignature(it).equals(requireNonNull(stores.get(it)).signature()));
    unscaled.clear();
    List<RelDataType> types = results.columns().stream().map(RelationColumn::type).toList();
    return changed
        ? results.with(
            results.rows().map(it -> DecimalScales.widen(it, types), RowFormat.INSTANCE),
            results.columns())
        : results;
  }

  private String firstSignature(String name) {
    StoredSignature before = stored.get(name);
    return before == null
        ? requireNonNull(stores.get(name)).signature()
        : withoutLineage(before.first());
  }

  private static String withoutLineage(String signature) {
    int end = signature.lastIndexOf(LINEAGE_LABEL + "[");
    return end < 0 ? signature : signature.substring(0, end);
  }

  /**
   * Returns the name of a step that repartitions rows for a store. The name includes a hash of the
   * store's signature. Brokers keep the repartition queues of removed steps, so without the hash, a
   * later store with the same name could read old rows that have other columns.
   */
  String stepName(String store, String role) {
    return withDigest(store + "-" + role, firstSignature(store));
  }

  static String withDigest(String name, String signature) {
    return SignatureFormatter.shorten(name, MAX_NAME_LENGTH)
        + "-"
        + StringHasher.hex("SHA-256", signature).substring(0, STEP_DIGEST_LENGTH);
  }

  public boolean hasKind(String... kinds) {
    return stores.values().stream().map(Store::kind).anyMatch(List.of(kinds)::contains);
  }

  void markUnbounded(String store) {
    unbounded.add(store);
  }

  void markExpiring() {
    expiresKeys = true;
  }

  /**
   * Returns whether the script's {@code 'forget-after'} setting makes the keys of any store expire.
   */
  public boolean expiresKeys() {
    return expiresKeys;
  }

  /**
   * Returns the signature by which brokers know each store; must be called after all statements are
   * translated.
   */
  public Map<String, String> signatures() {
    return resolveAll(StoredSignature::first);
  }

  /** Returns the signatures that the next version of the script continues from. */
  public Map<String, String> storedSignatures() {
    return resolveAll(StoredSignature::text);
  }

  private Map<String, String> resolveAll(Function<StoredSignature, String> text) {
    Map<String, String> signatures = new LinkedHashMap<>();
    stores.forEach((name, store) -> {
      String current = store.signature() + lineage(store);
      StoredSignature before = stored.get(name);
      signatures.put(
          name,
          text.apply(
              new StoredSignature(
                  current, before != null && fits(store, before) ? before.first() : current)));
    });
    return Collections.unmodifiableMap(signatures);
  }

  /** Describes each store that cannot continue with the state of the previous version. */
  public List<String> conflicts() {
    List<String> conflicts = new ArrayList<>();
    stores.forEach((name, store) -> {
      StoredSignature before = stored.get(name);
      if (before != null && !fits(store, before)) {
        conflicts.add(
            "step %s was [%s] and would be [%s]"
                .formatted(name, before.current(), store.declared() + lineage(store)));
      }
    });
    return conflicts;
  }

  private boolean fits(Store store, StoredSignature before) {
    return before.current().equals(store.declared() + lineage(store))
        || (before.widensTo(store.inherited() + lineage(store)) && !mayHaveMoved(store));
  }

  /**
   * Whether a changed store may be another step of the same owner that has got its running number.
   */
  private boolean mayHaveMoved(Store store) {
    String base = store.baseName();
    return !freeName(base, stores.keySet()).equals(freeName(base, stored.keySet()))
        || stores.entrySet().stream()
            .filter(it -> it.getValue().baseName().equals(base))
            .map(it -> stored.get(it.getKey()))
            .anyMatch(it -> it != null && it.current().equals(store.declared() + lineage(store)));
  }

  /**
   * Two stores of one view or output table may have the same signature and differ only in the rows
   * that they receive (their lineage). Their names then differ only in a running number, so the
   * lineage is added to their signatures. Otherwise, removing or reordering one of them would
   * silently give its state to the other.
   */
  private String lineage(Store store) {
    return stores.values().stream().anyMatch(store::differsOnlyInLineage)
        ? LINEAGE_LABEL + store.lineage()
        : "";
  }

  public List<String> unbounded() {
    return List.copyOf(unbounded);
  }
}
