package io.escrowmq.json;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A payload cannot be written or read as it is. The message names the path and the type, but no
 * value. There is no cause, because the exceptions of mappers and constructors quote values.
 */
public final class PayloadException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;
  private static final int MAX_CAUSES = 20;

  PayloadException(String format, Object... names) {
    super(format.formatted(names));
  }

  /**
   * Replaces an exception, and keeps the stack trace of its root cause.
   *
   * @param type the type that a value does not fit, if known
   */
  static PayloadException of(Exception thrown, CharSequence path, @Nullable Class<?> type) {
    Throwable root = thrown;
    for (int i = 0; i < MAX_CAUSES && root.getCause() != null; i++) {
      root = root.getCause();
    }
    String kind = root.getClass().getSimpleName();
    String reason = "the conversion has failed with a " + root.getClass().getName();
    if (root instanceof PayloadException) {
      reason = "" + root.getMessage();
    } else if (type != null && kind.equals("InvalidDefinitionException")) {
      reason = "the mapper has no getters, creator, type id or module for a " + type.getTypeName();
    } else if (type != null) {
      reason =
          "the value is absent, null or does not fit the type %s (%s)"
              .formatted(type.getTypeName(), kind);
    }
    PayloadException replacement = new PayloadException("at $%.1000s: %s", path, reason);
    replacement.setStackTrace(root.getStackTrace());
    return replacement;
  }

  /** Returns one step of a path. A key is a value, and so is left out. */
  static String stepOf(
      @Nullable Object owner, @Nullable String name, int index, AnySetters anySetters) {
    if (name == null) {
      return "[" + index + "]";
    }
    Class<?> type =
        owner instanceof Class<?> it ? it : owner == null ? Map.class : owner.getClass();
    return Map.class.isAssignableFrom(type) || anySetters.isKey(type, name) ? ".*" : "." + name;
  }
}
