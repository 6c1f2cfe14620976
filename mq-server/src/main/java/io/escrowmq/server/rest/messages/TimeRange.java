package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.TimeParameters;
import org.jspecify.annotations.Nullable;

/**
 * A range of store times.
 *
 * @param fromMs the start, inclusive, in milliseconds since the epoch
 * @param toMs the end, inclusive
 */
record TimeRange(long fromMs, long toMs) {

  /** Parses the parameters of a request. An absent bound is open. */
  static TimeRange of(@Nullable String from, @Nullable String to) {
    return new TimeRange(
        TimeParameters.ms("from", from, 0), TimeParameters.ms("to", to, Long.MAX_VALUE));
  }
}
