package io.escrowmq.server.rest;

/** The response headers that controllers set and forwarding servers pass on. */
public final class ResponseHeaders {

  /**
   * The response header that, with the value {@code no}, makes nginx forward each event immediately
   * instead of buffering several kilobytes (source: ngx_http_upstream.c).
   */
  public static final String BUFFERING = "X-Accel-Buffering";

  /**
   * The response header that is false if retention has already deleted audit records from the
   * requested time range.
   */
  public static final String TRAIL_COMPLETE = "X-EscrowMQ-Trail-Complete";

  /** The response header with the brokers that will apply a change later, by themselves. */
  public static final String PENDING_BROKERS = "EscrowMQ-Pending-Brokers";

  private ResponseHeaders() {}
}
