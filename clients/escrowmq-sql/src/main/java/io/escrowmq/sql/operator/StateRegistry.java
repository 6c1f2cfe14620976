package io.escrowmq.sql.operator;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.StringHasher;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The stores of a script, with their state signatures. */
public final class StateRegistry {
  /**
   * The maximum length of a store name. The streams library allows 48 characters, and the names of
   * a store's steps add a suffix.
   */
  private static final int MAX_NAME_LENGTH = 40;

  private static final int STEP_DIGEST_LENGTH = 7;

  private final Map<String, Store> stores = new LinkedHashMap<>();
  private final List<String> unbounded = new ArrayList<>();

  private boolean expiresKeys;

  /** {@code lineage} lists the tables, views and conditions that select the store's rows. */
  private record Store(String baseName, String kind, String signature, String lineage) {
    boolean differsOnlyInLineage(Store other) {
      return baseName.equals(other.baseName)
          && signature.equals(other.signature)
          && !lineage.equals(other.lineage);
    }
  }

  StateRegistry() {}

  /**
   * Registers a store and returns its name. The name is derived from the view or output table that
   * owns the store, so it stays the same when other statements of the script change.
   */
  String add(String owner, String kind, String signature, List<String> lineage) {
    String base = owner.replaceAll("[^A-Za-z0-9_-]", "_") + "-" + kind;
    String name = SignatureFormatter.shorten(base, MAX_NAME_LENGTH);
    for (int i = 2; stores.containsKey(name); i++) {
      name = SignatureFormatter.shorten(base + "-" + i, MAX_NAME_LENGTH);
    }
    stores.put(
        name, new Store(base, kind, signature, SignatureFormatter.shorten(lineage.toString())));
    return name;
  }

  /**
   * Returns the name of a step that repartitions rows for a store. The name includes a hash of the
   * store's signature. Brokers keep the repartition queues of removed steps, so without the hash, a
   * later store with the same name could read old rows that have other columns.
   */
  String stepName(String store, String role) {
    return withDigest(store + "-" + role, requireNonNull(stores.get(store)).signature());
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
   * Returns the state signature of each store; must be called after all statements are translated.
   * Two stores of one view or output table may have the same signature and differ only in the rows
   * that they receive (their lineage). Their names then differ only in a running number, so the
   * lineage is added to their signatures. Otherwise, removing or reordering one of them would
   * silently give its state to the other.
   */
  public Map<String, String> signatures() {
    Map<String, String> signatures = new LinkedHashMap<>();
    stores.forEach((name, store) ->
        signatures.put(
            name,
            store.signature()
                + (stores.values().stream().anyMatch(store::differsOnlyInLineage)
                    ? "; rows " + store.lineage()
                    : "")));
    return Collections.unmodifiableMap(signatures);
  }

  public List<String> unbounded() {
    return List.copyOf(unbounded);
  }
}
