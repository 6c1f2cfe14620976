package io.escrowmq.protocol.net;

/**
 * The counters and gauges of protocols over TCP. {@code CALLS_REFUSED_TOTAL} is published as {@code
 * calls-refused-total}. A counter has the suffix {@code _TOTAL}; all other constants are gauges.
 */
public enum TrafficMetric {
  CONNECTIONS_REFUSED_TOTAL,
  CONNECTIONS_IDLE_CLOSED_TOTAL,
  CONNECTIONS_MALFORMED_CLOSED_TOTAL,
  /** Connections that were closed because their unread responses used too much memory. */
  CONNECTIONS_UNREAD_CLOSED_TOTAL,
  /** Frames or requests that could not be decoded. */
  FRAMES_MALFORMED_TOTAL,
  /** Frames that were refused because they were too long, or because frame memory was full. */
  FRAMES_DROPPED_TOTAL,
  REQUESTS_TOTAL,
  /** Requests that failed in the broker or with an internal error. */
  REQUESTS_FAILED_TOTAL,
  /** Requests that were not passed to the broker: unknown type, overload or shutdown. */
  REQUESTS_REFUSED_TOTAL,
  /** gRPC calls, including telemetry streams. */
  CALLS_TOTAL,
  CALLS_REFUSED_TOTAL,
  /** Requests that failed authentication or authorization. They also count as refused. */
  ACCESS_DENIED_TOTAL,
  LOGINS_REFUSED_TOTAL,
  MESSAGES_REFUSED_TOTAL,
  /** Requests and notifications that the server sent to clients. */
  PUSHES_TOTAL,
  /** How often back pressure paused the reading from a connection. */
  READING_PAUSES_TOTAL,
  /** gRPC clients that have an open telemetry stream. */
  CLIENTS,
  /** gRPC calls that have no response yet, not counting long polls. */
  CALLS_IN_FLIGHT,

  /** Long polls of gRPC and HTTP consumers that wait for messages. */
  RECEIVES_WAITING,

  /** Long polls of remoting clients, such as pulls and pops, that have no response yet. */
  PULLS_WAITING,
  /** Messages whose leases the server renews for their consumers. */
  MESSAGES_HELD,
  /** Bytes of responses that clients have not read yet. */
  ANSWERS_UNSENT_BYTES,
  /** Bytes of MQTT packets that clients have not read yet. */
  UNSENT_BYTES
}
