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
  /** Leaves room for the suffixes of steps within the library's 48 characters. */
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
   * Names a store after its view or output, so that other statements can change without renaming
   * it.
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
   * Names a step that repartitions the rows of a store. Brokers keep the queues of removed steps,
   * so the name depends on the signature: a later store of the same name must not read rows with
   * other columns.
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

  /** Returns whether 'forget-after' applies to any store. */
  public boolean expiresKeys() {
    return expiresKeys;
  }

  /**
   * Returns the signatures; call after all statements are translated. If stores differ only in
   * their lineage and the number in their names, their signatures include the lineage. Otherwise,
   * removing or moving one of these stores would give its state to another.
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
