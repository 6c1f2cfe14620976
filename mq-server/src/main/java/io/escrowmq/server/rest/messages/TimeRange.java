package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.TimeParameters;
import io.escrowmq.spi.storage.TimeSource;
import org.jspecify.annotations.Nullable;

/**
 * A range of store times.
 *
 * @param fromMs the start, inclusive, in milliseconds since the epoch
 * @param toMs the end, inclusive
 */
record TimeRange(long fromMs, long toMs) {

  static final TimeRange ALL = new TimeRange(0, Long.MAX_VALUE);

  /** Parses the parameters of a request. An absent bound is open. */
  static TimeRange of(TimeSource time, @Nullable String from, @Nullable String to) {
    return new TimeRange(
        TimeParameters.ms(time, "from", from, 0), TimeParameters.lastMs(time, from, to));
  }
}
