package io.escrowmq.spi.storage;

import java.util.LinkedHashMap;
import java.util.Map;

/** Reports all invalid options of an engine at once. */
public final class InvalidOptions extends IllegalArgumentException {

  private static final long serialVersionUID = 1L;

  private final transient Map<String, String> reasons;

  InvalidOptions(Map<String, String> reasons) {
    super(String.join("; ", reasons.values()));
    this.reasons = new LinkedHashMap<>(reasons);
  }

  /** Returns the reasons by option key. Each reason is a sentence that names the option. */
  public Map<String, String> reasons() {
    return Map.copyOf(reasons);
  }
}
