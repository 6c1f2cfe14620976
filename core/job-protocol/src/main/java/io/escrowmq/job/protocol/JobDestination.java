package io.escrowmq.job.protocol;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import org.jspecify.annotations.Nullable;

/**
 * The address and the credentials of a web hook or database to which an SQL job delivers rows.
 * {@code toString()} omits both, to keep secrets out of logs.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
public sealed interface JobDestination {
  /**
   * A web hook or an HTTP function.
   *
   * @param keyBase64 the key for signatures
   */
  record Http(String url, String keyBase64, long timeoutMs) implements JobDestination {
    @Override
    public String toString() {
      return "an HTTP destination";
    }
  }

  /** A relational database. */
  record Jdbc(String url, @Nullable String username, @Nullable String password)
      implements JobDestination {
    @Override
    public String toString() {
      return "a database destination";
    }
  }
}
