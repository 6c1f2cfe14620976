package io.escrowmq.archive.offline;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.DefaultRetention;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.format.ObjectChecksums;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.function.Consumer;

/** Tries every request that the archive needs, on a small object below {@code checks/}. Blocks. */
public record BucketAccessCheck(Bucket bucket, ObjectLock.Mode lockMode, TimeSource time) {

  private static final String FOLDER = "checks/";
  private static final int PROBE_BYTES = 64 << 10;

  /** How long the test object is locked. The duration exceeds the clock skew that S3 tolerates. */
  private static final Duration LOCK_DURATION = Duration.ofMinutes(20);

  /**
   * Reports each step that has passed and each warning, and throws {@link ArchiveException} at the
   * first failure.
   */
  public void run(Consumer<String> passed, Consumer<String> warnings) {
    byte[] content = new byte[PROBE_BYTES];
    new Random(time.nanos()).nextBytes(content);
    String name = FOLDER + ObjectChecksums.sha256(content);
    StoredObject probe = bucket.putVerified(name, content, ObjectLock.NONE);
    passed.accept("upload and read back");
    require(
        Arrays.equals(bucket.get(probe, 1000, 500), Arrays.copyOfRange(content, 1000, 1500)),
        "returned the wrong bytes for a range");
    passed.accept("read a range");
    require(isListed(name), "does not list a new object");
    passed.accept("list");
    DefaultRetention retention = bucket.defaultRetention();
    if (retention.equals(DefaultRetention.NONE)) {
      checkDeletion(probe);
      passed.accept("delete");
    } else {
      warnings.accept(
          "deletion was not tested: the bucket's default retention (%s) locks every object, including backups and %s"
              .formatted(retention, name));
      retention.conflictWith(lockMode).ifPresent(warnings);
    }
    if (lockMode != ObjectLock.Mode.OFF) {
      checkLock(name + "-locked", content);
      passed.accept(
          "object lock ("
              + name
              + "-locked can be deleted in "
              + LOCK_DURATION.toMinutes()
              + " minutes)");
    }
  }

  private void checkDeletion(StoredObject probe) {
    try {
      bucket.purge(probe);
    } catch (ArchiveException e) {
      e.throwUnlessRejection();
      throw ArchiveException.unavailable(
          e.getMessage(),
          "Allow s3:DeleteObject and s3:DeleteObjectVersion. If the bucket has a default retention,"
              + " allow s3:GetBucketObjectLockConfiguration, so that the archive can take it into account.",
          e);
    }
    require(!isListed(probe.name()), "still lists a deleted object");
  }

  private void checkLock(String name, byte[] content) {
    long untilMs = time.nowMs() + LOCK_DURATION.toMillis();
    StoredObject locked =
        bucket.putVerified(name, content, new ObjectLock(lockMode, untilMs - 1000));
    // Backups extend the locks of unchanged chunks.
    bucket.lock(locked, new ObjectLock(lockMode, untilMs));
    try {
      bucket.delete(locked);
    } catch (ArchiveException _) {
      // The refusal is the expected result; the listing shows whether the object is still there.
    }
    require(isListed(name), "deleted a locked object");
  }

  private boolean isListed(String name) {
    return bucket.list(FOLDER).stream().anyMatch(it -> it.name().equals(name));
  }

  private static void require(boolean condition, String defect) {
    if (!condition) {
      throw ArchiveException.unavailable(
          "the bucket " + defect, "Do not use this bucket for the archive.", null);
    }
  }
}
