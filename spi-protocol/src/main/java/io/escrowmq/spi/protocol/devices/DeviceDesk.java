package io.escrowmq.spi.protocol.devices;

import java.util.List;
import java.util.Optional;

/**
 * The admin service for the sessions and retained messages of MQTT and CoAP clients. Thread-safe
 * and blocking.
 */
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
   * Lists the retained messages whose paths match a filter, without their contents.
   *
   * @param after the cursor of the previous page; empty for the first page
   * @param limit 1 to {@link #MAX_LIMIT}
   */
  default RetainedPage listRetained(String filter, String after, int limit) {
    throw new UnsupportedOperationException("this server does not list retained messages");
  }

  /**
   * Deletes the retained messages whose paths match a filter, with records in the audit log.
   * Subscribers are not notified.
   *
   * @return the number of deleted messages
   */
  default long deleteRetained(String filter) {
    throw new UnsupportedOperationException("this server does not delete retained messages");
  }

  /**
   * A retained message.
   *
   * @param user the user against whose limit of retained messages this message counts; empty for
   *     none
   * @param sinceMs when the message was published, in milliseconds since the epoch
   */
  record Retained(String path, String user, int sizeBytes, long sinceMs) {}

  /**
   * A page of retained messages.
   *
   * @param total the number of matching messages on all pages
   * @param cursor present if there may be more messages
   */
  record RetainedPage(List<Retained> messages, long total, Optional<String> cursor) {
    public RetainedPage {
      messages = List.copyOf(messages);
    }
  }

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
