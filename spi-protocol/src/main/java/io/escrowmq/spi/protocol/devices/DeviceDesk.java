package io.escrowmq.spi.protocol.devices;

import java.util.List;
import java.util.Optional;

/** What operators see of devices and do about them. Thread-safe; blocks. */
public interface DeviceDesk {

  /** Most sessions of a page. */
  int MAX_LIMIT = 1_000;

  /** Sessions, by user and client id. */
  Page list(Query query);

  /**
   * One session.
   *
   * @param user empty where nobody logs in
   */
  Optional<DeviceSession> find(String user, String clientId);

  /**
   * Closes a session's connection, sends its will and forgets it, with a record in the audit log.
   *
   * @return false if there is no such session
   */
  boolean end(String user, String clientId);

  /** What went wrong lately, since the broker started. From memory. */
  List<DeviceTrouble> troubles();

  /**
   * Which sessions are wanted.
   *
   * @param clientId what their client id begins with
   * @param connected empty for those with and without a connection
   * @param limit 1 to {@link #MAX_LIMIT}
   * @param cursor of the page before
   */
  record Query(String clientId, Optional<Boolean> connected, int limit, Optional<String> cursor) {}

  /**
   * Some sessions.
   *
   * @param cursor present if there may be more
   */
  record Page(List<DeviceSession> sessions, Optional<String> cursor) {

    public Page {
      sessions = List.copyOf(sessions);
    }
  }
}
