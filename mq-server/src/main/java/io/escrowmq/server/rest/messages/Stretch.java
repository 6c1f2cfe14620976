package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.Moments;
import org.jspecify.annotations.Nullable;

/**
 * A range of store times.
 * @param fromMs the start, inclusive, in milliseconds since the epoch
 * @param toMs the end, inclusive
 */
record Stretch(long fromMs, long toMs) {

  /**
   * Parses the parameters of a request. An absent bound is open.
   */
  static Stretch of(@Nullable String from, @Nullable String to) {
    return new Stretch(Moments.ms("from", from, 0), Moments.ms("to", to, Long.MAX_VALUE));
  }
}
