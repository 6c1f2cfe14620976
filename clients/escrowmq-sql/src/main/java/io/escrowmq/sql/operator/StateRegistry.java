package io.escrowmq.sql.operator;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The stores of a script, with their state signatures. */
public final class StateRegistry {
  /** Leaves room for the suffixes of steps within the library's 48 characters. */
  private static final int MAX_NAME_LENGTH = 40;

  private final Map<String, String> signatures = new LinkedHashMap<>();
  private final List<String> unbounded = new ArrayList<>();

  StateRegistry() {}

  /**
   * Names a store after its view or output, so that other statements can change without renaming
   * it.
   */
  String add(String owner, String kind, String signature) {
    String base = owner.replaceAll("[^A-Za-z0-9_-]", "_") + "-" + kind;
    String name = Signatures.shorten(base, MAX_NAME_LENGTH);
    for (int i = 2; signatures.containsKey(name); i++) {
      name = Signatures.shorten(base + "-" + i, MAX_NAME_LENGTH);
    }
    signatures.put(name, signature);
    return name;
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
