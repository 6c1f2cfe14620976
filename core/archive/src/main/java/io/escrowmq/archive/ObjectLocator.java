package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.format.ObjectReader;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the version of a cataloged object. The object's identity is its SHA-256; the recorded
 * version id is only a hint, because a copy in another bucket gets a new id. Thread-safe.
 */
final class ObjectLocator {

  private static final Logger LOG = LoggerFactory.getLogger(ObjectLocator.class);
  private static final int MAX_CACHED_OBJECTS = 8192;

  /** Keeps the retries of consumers from downloading a damaged version continuously. */
  private static final Duration MISMATCH_BACKOFF = Duration.ofSeconds(10);

  private final ArchiveCatalog catalog;
  private final Bucket bucket;
  private final BucketMarker marker;
  private final ArchivePolicy policy;
  private final TimeSource time;
  private final LruCache<CopyKey, StoredObject> copies = new LruCache<>(MAX_CACHED_OBJECTS, _ -> 1);
  private final LruCache<StoredObject, Long> skippedUntilMs =
      new LruCache<>(MAX_CACHED_OBJECTS, _ -> 1);

  /** Includes the ownership, so that a copy is locked and recorded after a takeover. */
  private record CopyKey(String name, boolean owner) {}

  ObjectLocator(
      ArchiveCatalog catalog,
      Bucket bucket,
      BucketMarker marker,
      ArchivePolicy policy,
      TimeSource time) {
    this.catalog = catalog;
    this.bucket = bucket;
    this.marker = marker;
    this.policy = policy;
    this.time = time;
  }

  /** Returns a reader of the object's last known version. Never blocks. */
  ObjectReader reader(String topic, ObjectRow row) {
    StoredObject recorded = catalog.locate(topic, row);
    return new ObjectReader(bucket, copies.find(keyOf(recorded)).orElse(recorded));
  }

  /**
   * Reads the last known version or, if that is unreadable, a version with the same SHA-256.
   * Blocks.
   */
  <T> T read(String topic, ObjectRow row, Function<ObjectReader, T> work) {
    ObjectReader known = reader(topic, row);
    try {
      return work.apply(known);
    } catch (ArchiveException e) {
      if (!e.isRejection()) {
        e.throwUnlessDamage();
      }
      StoredObject copy =
          bucket.otherVersions(known.object()).stream()
              .filter(it -> matches(it, row))
              .findFirst()
              .orElseThrow(() -> e);
      if (catalog.store().owner()) {
        restoreLock(topic, row, copy);
        record(topic, row, copy);
      }
      copies.put(keyOf(copy), copy);
      return work.apply(new ObjectReader(bucket, copy));
    }
  }

  private boolean matches(StoredObject version, ObjectRow row) {
    if (version.sizeBytes() != row.sizeBytes()
        || time.steadyMs() < skippedUntilMs.find(version).orElse(Long.MIN_VALUE)) {
      return false;
    }
    if (new ObjectReader(bucket, version).sha256().equals(row.sha256())) {
      return true;
    }
    skippedUntilMs.put(version, time.steadyMs() + MISMATCH_BACKOFF.toMillis());
    return false;
  }

  /**
   * Gives a copy the rest of the original's lock, because most tools copy only the bytes. The
   * original's lock may have been removable, so a compliance lock is limited to that of a new
   * upload.
   */
  private void restoreLock(String topic, ObjectRow row, StoredObject copy) {
    ObjectLock current = policy.lock(topic, time.nowMs());
    ObjectLock.Mode mode = current.mode();
    long limitMs = mode == ObjectLock.Mode.COMPLIANCE ? current.untilMs() : Long.MAX_VALUE;
    if (mode != ObjectLock.Mode.OFF && row.lockedUntilMs() > time.nowMs()) {
      try {
        ObjectLock lock = new ObjectLock(mode, Math.min(row.lockedUntilMs(), limitMs));
        bucket.lock(copy, lock);
        marker.extendLock(lock);
      } catch (ArchiveException e) {
        e.throwUnlessRejection();
        LOG.warn(
            "a copied object is not locked, unless it already has a stronger lock: {}. {}",
            e.getMessage(),
            e.remedy());
      }
    }
  }

  private void record(String topic, ObjectRow row, StoredObject copy) {
    try {
      catalog.updateVersionId(topic, row.name().number(), copy.versionId());
    } catch (StorageException e) {
      // Reads must work while the store accepts no writes, for example on a full disk.
      LOG.debug("{} will be compared with its SHA-256 again after a restart", copy.name(), e);
    }
  }

  private CopyKey keyOf(StoredObject object) {
    return new CopyKey(object.name(), catalog.store().owner());
  }
}
