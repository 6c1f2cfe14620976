package io.escrowmq.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.catalog.ArchiveIdentityRow;
import io.escrowmq.archive.format.ObjectName;

/**
 * A small object that marks a bucket as this store's archive, and contains the broker's name.
 * Without the marker, a mistyped address or an unmounted directory would split the archive between
 * two places.
 */
record BucketMarker(ArchiveContext context) {

  /**
   * Throws if the marker is missing although the catalog lists objects. If the catalog lists none,
   * the store that owns the archive writes the missing marker.
   */
  void require() {
    ArchiveIdentityRow store = context.catalog().store();
    String name = ObjectName.STORES + store.archiveId();
    if (exists(name)) {
      return;
    }
    if (context.catalog().topics().stream().anyMatch(it -> it.nextNumber() > it.firstNumber())) {
      throw ArchiveException.unavailable(
          context.options().url() + " is not this store's archive: it has no object " + name,
          "Correct escrowmq.archive.url, mount the directory, or copy all objects to the new place.",
          null);
    }
    if (store.owner()) {
      context
          .bucket()
          .putVerified(name, (context.brokerName() + "\n").getBytes(UTF_8), ObjectLock.NONE);
    }
  }

  private boolean exists(String name) {
    try {
      context.bucket().get(new StoredObject(name, "", 1), 0, 1);
      return true;
    } catch (ArchiveException e) {
      if (e.reason() == ArchiveException.Reason.DAMAGED) {
        return false;
      }
      throw e;
    }
  }
}
