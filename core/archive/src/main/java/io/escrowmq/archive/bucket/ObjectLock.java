package io.escrowmq.archive.bucket;

/**
 * The protection of an object against deletion (source: Amazon S3 Object Lock).
 *
 * @param untilMs the end of the protection, in milliseconds since the epoch. With the mode {@code
 *     OFF}, the end of the bucket's {@link DefaultRetention}, or 0
 */
public record ObjectLock(Mode mode, long untilMs) {

  public static final ObjectLock NONE = new ObjectLock(Mode.OFF, 0);

  /** The retention modes, from the weakest to the strictest. */
  public enum Mode {
    OFF,
    /** Users with a special permission can remove the lock. */
    GOVERNANCE,
    /** No user can remove the lock. */
    COMPLIANCE
  }
}
