package io.escrowmq.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.archive.format.ObjectReader;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * A small object that marks a bucket as this store's archive, and contains the broker's name.
 * Without the check, a mistyped address or an unmounted directory would split the archive between
 * two places. The marker is only a shortcut: any cataloged object identifies the archive too.
 * Thread-safe; blocks.
 */
final class BucketMarker {

  /**
   * How long the marker's lock outlasts an object's lock, so that few uploads need a new version.
   */
  private static final Duration LOCK_RESERVE = Duration.ofDays(7);

  private final ArchiveCatalog catalog;
  private final Bucket bucket;
  private final String url;
  private final String brokerName;
  private volatile long lockedUntilMs;

  BucketMarker(ArchiveCatalog catalog, Bucket bucket, String url, String brokerName) {
    this.catalog = catalog;
    this.bucket = bucket;
    this.url = url;
    this.brokerName = brokerName;
  }

  /**
   * Throws if the catalog lists objects, but the bucket has neither the marker nor any of them.
   * Otherwise the store that owns the archive writes a missing marker.
   */
  void require() {
    if (exists()) {
      return;
    }
    List<String> topics =
        catalog.topics().stream()
            .filter(it -> it.nextNumber() > it.firstNumber())
            .map(TopicRow::topic)
            .toList();
    if (!topics.isEmpty() && !hasCatalogedObject(topics)) {
      throw ArchiveException.unavailable(
          url
              + " is not this store's archive: it has no object "
              + name()
              + " and none of the archived messages",
          "Correct escrowmq.archive.url, mount the directory, or copy all objects to the new place.",
          null);
    }
    if (catalog.store().owner()) {
      write(ObjectLock.NONE);
    }
  }

  /** Locks the marker at least as long as an object, whose export needs the broker's name. */
  synchronized void extendLock(ObjectLock lock) {
    if (lock.mode() != ObjectLock.Mode.OFF && lock.untilMs() > lockedUntilMs) {
      try {
        write(new ObjectLock(lock.mode(), lock.untilMs() + LOCK_RESERVE.toMillis()));
      } catch (ArchiveException e) {
        // A bucket's policy can limit the length of locks.
        e.throwUnlessRejection();
        write(lock);
      }
    }
  }

  private void write(ObjectLock lock) {
    bucket.putVerified(name(), (brokerName + "\n").getBytes(UTF_8), lock);
    lockedUntilMs = lock.untilMs();
  }

  private boolean hasCatalogedObject(List<String> topics) {
    String archiveId = catalog.store().archiveId();
    Set<String> folders = Set.copyOf(bucket.folders(ObjectName.topicsFolder(archiveId)));
    return topics.stream()
        .anyMatch(topic -> {
          String folder = ObjectName.folder(archiveId, topic);
          return folders.contains(folder)
              && bucket.list(folder).stream().anyMatch(it -> isCataloged(topic, it));
        });
  }

  private boolean isCataloged(String topic, StoredObject object) {
    return ObjectName.parse(object.name()).filter(it -> catalog.contains(topic, it)).isPresent()
        && new ObjectReader(bucket, object).indexIfIntact().isPresent();
  }

  private boolean exists() {
    try {
      bucket.get(new StoredObject(name(), "", 1), 0, 1);
      return true;
    } catch (ArchiveException e) {
      e.throwUnlessDamage();
      return false;
    }
  }

  private String name() {
    return ObjectName.STORES + catalog.store().archiveId();
  }
}
