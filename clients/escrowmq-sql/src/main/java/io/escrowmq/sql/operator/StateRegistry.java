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

  private final Map<String, String> signatures = new LinkedHashMap<>();
  private final List<String> unbounded = new ArrayList<>();

  StateRegistry() {}

  /**
   * Names a store after its view or output, so that other statements can change without renaming
   * it.
   */
  String add(String owner, String kind, String signature) {
    String base = owner.replaceAll("[^A-Za-z0-9_-]", "_") + "-" + kind;
    String name = SignatureFormatter.shorten(base, MAX_NAME_LENGTH);
    for (int i = 2; signatures.containsKey(name); i++) {
      name = SignatureFormatter.shorten(base + "-" + i, MAX_NAME_LENGTH);
    }
    signatures.put(name, signature);
    return name;
  }

  /**
   * Names a step that repartitions the rows of a store. Brokers keep the queues of removed steps,
   * so the name depends on the signature: a later store of the same name must not read rows with
   * other columns.
   */
  String stepName(String store, String role) {
    return SignatureFormatter.shorten(store + "-" + role, MAX_NAME_LENGTH)
        + "-"
        + StringHasher.hex("SHA-256", requireNonNull(signatures.get(store)))
            .substring(0, STEP_DIGEST_LENGTH);
  }

  void markUnbounded(String store) {
    unbounded.add(store);
  }

  public Map<String, String> signatures() {
    return Collections.unmodifiableMap(signatures);
  }

  public List<String> unbounded() {
    return List.copyOf(unbounded);
  }
}
