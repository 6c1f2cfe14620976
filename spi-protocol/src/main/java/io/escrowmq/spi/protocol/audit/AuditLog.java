package io.escrowmq.spi.protocol.audit;

import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The log of changes made by operators. Blocking and thread-safe. */
@Internal
public interface AuditLog {

  /** The maximum number of entries per page. */
  int MAX_LIMIT = 500;

  /**
   * A query for entries.
   *
   * @param fromMs the start time, inclusive
   * @param toMs the end time, exclusive
   * @param user empty for all users
   * @param action an action, or an action prefix that ends in a dot ({@code topic.}); empty for all
   *     actions
   * @param subject a case-insensitive substring of the name; empty for all subjects
   * @param limit the maximum number of entries, 1 to {@link #MAX_LIMIT}
   * @param cursor the cursor of the previous page
   */
  record Query(
      long fromMs,
      long toMs,
      String user,
      String action,
      String subject,
      int limit,
      Optional<String> cursor) {}

  /**
   * A page of entries, newest first. Each page scans a bounded number of entries, so a short or
   * empty page is not necessarily the last.
   *
   * @param cursor the cursor for the next page; empty at the end
   */
  record Page(List<AuditEntry> entries, Optional<String> cursor) {
    public Page {
      entries = List.copyOf(entries);
    }
  }

  /**
   * Records an action of the current {@link Author} on something outside the store, such as the
   * server itself.
   *
   * @param action for example {@code backup.begin}
   * @param subject the name of the affected resource
   * @param details details for users and programs, without secrets
   */
  default void note(String action, String subject, Map<String, ?> details) {
    throw new UnsupportedOperationException(
        "this server's audit log records only changes to the store");
  }

  /** Returns a page of entries. Rejects an invalid limit or cursor. */
  Page entries(Query query);
}
