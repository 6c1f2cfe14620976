package io.escrowmq.protocol.grpc;

import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;

/** Converts between milliseconds and protobuf timestamps and durations. */
final class ProtobufTimes {

  private static final long MS_PER_SECOND = 1_000;
  private static final int NANOS_PER_MS = 1_000_000;

  /**
   * Larger than any meaningful time, and small enough to convert to milliseconds without overflow.
   */
  private static final long MAX_SECONDS = Long.MAX_VALUE / MS_PER_SECOND / 2;

  private ProtobufTimes() {}

  static Timestamp timestamp(long ms) {
    return Timestamp.newBuilder()
        .setSeconds(Math.floorDiv(ms, MS_PER_SECOND))
        .setNanos(Math.floorMod(ms, (int) MS_PER_SECOND) * NANOS_PER_MS)
        .build();
  }

  static long ms(Timestamp time) {
    return ms(time.getSeconds(), time.getNanos());
  }

  static Duration duration(long ms) {
    return Duration.newBuilder()
        .setSeconds(ms / MS_PER_SECOND)
        .setNanos((int) (ms % MS_PER_SECOND) * NANOS_PER_MS)
        .build();
  }

  static long ms(Duration duration) {
    return ms(duration.getSeconds(), duration.getNanos());
  }

  private static long ms(long seconds, int nanos) {
    return Math.clamp(seconds, -MAX_SECONDS, MAX_SECONDS) * MS_PER_SECOND + nanos / NANOS_PER_MS;
  }
}
