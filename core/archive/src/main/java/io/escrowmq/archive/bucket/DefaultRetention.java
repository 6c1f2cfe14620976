package io.escrowmq.archive.bucket;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * The lock that a bucket applies to an upload without a lock. An upload's own lock replaces the
 * default, even if the default is stricter or longer (source: Amazon S3 Object Lock).
 */
public record DefaultRetention(ObjectLock.Mode mode, Duration period) {

  public static final DefaultRetention NONE =
      new DefaultRetention(ObjectLock.Mode.OFF, Duration.ZERO);

  /**
   * Returns the lock for an upload: the default if it is at least as strict and as long as the
   * requested lock. Mode and period are never mixed, because that could create a compliance lock of
   * a length that neither side has configured.
   */
  public ObjectLock strengthen(ObjectLock requested, long nowMs) {
    long untilMs = nowMs + period.toMillis();
    if (equals(NONE) || mode.compareTo(requested.mode()) < 0 || untilMs < requested.untilMs()) {
      return requested;
    }
    // Without a requested lock the bucket applies the default itself, which needs no permission.
    return new ObjectLock(
        requested.mode() == ObjectLock.Mode.OFF ? requested.mode() : mode, untilMs);
  }

  /** Describes the uploads with the given mode that are protected less than by the default. */
  public Optional<String> conflictWith(ObjectLock.Mode requested) {
    if (equals(NONE) || requested == ObjectLock.Mode.OFF || requested == mode) {
      return Optional.empty();
    }
    return Optional.of(
        ("escrowmq.archive.lock weakens the bucket's default retention (%s): %s."
                + " Use the same mode in both places, or remove the default retention.")
            .formatted(
                this,
                requested == ObjectLock.Mode.GOVERNANCE
                    ? "objects with a longer retention get only a governance lock"
                    : "objects with a shorter retention get a shorter lock"));
  }

  @Override
  public String toString() {
    return mode.name().toLowerCase(Locale.ROOT) + ", " + period.toDays() + "d";
  }
}
