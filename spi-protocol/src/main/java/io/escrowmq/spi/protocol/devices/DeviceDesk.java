package io.escrowmq.spi.protocol.devices;

import java.util.List;
import java.util.Optional;

/** Administration of device sessions. Thread-safe and blocking. */
public interface DeviceDesk {

  /** The maximum number of sessions per page. */
  int MAX_LIMIT = 1_000;

  /** Lists sessions, ordered by user and client id. */
  Page list(Query query);

  /**
   * Finds one session.
   *
   * @param user empty if authentication is disabled
   */
  Optional<DeviceSession> find(String user, String clientId);

  /**
   * Closes a session's connection, publishes its will and deletes the session, with a record in the
   * audit log.
   *
   * @return false if the session does not exist
   */
  boolean end(String user, String clientId);

  /** Returns the recent problems since the broker started. Served from memory. */
  List<DeviceTrouble> troubles();

  /**
   * A query for sessions.
   *
   * @param clientId a prefix of the client id
   * @param connected empty for both connected and disconnected sessions
   * @param limit 1 to {@link #MAX_LIMIT}
   * @param cursor the cursor of the previous page
   */
  record Query(String clientId, Optional<Boolean> connected, int limit, Optional<String> cursor) {}

  /**
   * A page of sessions.
   *
   * @param cursor present if there may be more sessions
   */
  record Page(List<DeviceSession> sessions, Optional<String> cursor) {

    public Page {
      sessions = List.copyOf(sessions);
    }
  }
}
