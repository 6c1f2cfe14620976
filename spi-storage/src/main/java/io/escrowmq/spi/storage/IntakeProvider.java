package io.escrowmq.spi.storage;

import java.nio.file.Path;
import java.util.Map;

/**
 * Opens intake (outbox) tables in databases other than the store's. Discovered through {@link
 * java.util.ServiceLoader}. Stateless.
 */
public interface IntakeProvider {

  /** Whether this provider supports the database at the URL. */
  boolean accepts(String url);

  /**
   * Opens a table. The database need not be reachable yet.
   *
   * @param options {@code url}, {@code username}, {@code password}, {@code schema}
   * @param store the identity of the store that receives the messages; only one store may move a
   *     table's rows
   * @throws IllegalArgumentException if an option is invalid
   */
  ForeignIntake open(Map<String, String> options, String store, TimeSource time);

  /**
   * Whether {@link #open} also accepts the option {@code password-file}: the file that {@code
   * password} was read from. A provider that reads the file for each new connection follows a
   * rotation of the password.
   */
  default boolean readsPasswordFile() {
    return false;
  }

  /**
   * Returns the identity under which a new store claims tables. The store keeps the result.
   *
   * @param directory the server's data directory
   */
  default String storeName(String clusterId, Path directory) {
    return clusterId;
  }
}
