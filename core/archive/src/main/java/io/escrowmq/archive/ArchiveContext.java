package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.format.ObjectReader;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** The dependencies that the uploader, the reader and the expiry of one store's archive share. */
record ArchiveContext(
    Storage engine,
    ArchiveCatalog catalog,
    Bucket bucket,
    BucketMarker marker,
    ObjectLocator locator,
    ArchiveOptions options,
    ArchivePolicy policy,
    ArchiveMonitor monitor,
    TimeSource time,
    LongSupplier random,
    String brokerName) {

  /**
   * Returns a queue's offset range including its archived messages. The archived offsets count only
   * if there is no gap between them and the engine's own range, {@code local}.
   */
  QueueBounds bounds(QueueId queue, QueueBounds local) {
    if (local.min() == 0) {
      return local;
    }
    QueueBounds archived = catalog.range(queue);
    return archived.min() < local.min() && archived.max() >= local.min()
        ? new QueueBounds(archived.min(), local.max())
        : local;
  }

  QueueBounds bounds(QueueId queue) {
    return bounds(queue, engine.log().bounds(queue));
  }

  /**
   * Returns the source of a queue's uploads: the engine's log plus the queue's {@link LocalBlocks}.
   */
  MessageLog localLog(QueueId queue) {
    return policy.blocks().extend(engine.log(), queue);
  }

  ObjectReader reader(String topic, ObjectRow row) {
    return locator.reader(topic, row);
  }

  /**
   * Reads a part of an object, and records the result in the monitor.
   *
   * @param part identifies the part in damage reports: the byte position of a block that is decoded
   *     from memory, or a negative constant if {@code work} sends requests to the bucket
   */
  <T> T read(String topic, ObjectRow row, long part, Function<ObjectReader, T> work) {
    ObjectReader reader = reader(topic, row);
    return monitor.read(
        reader.object().name(),
        part,
        () -> {
          try {
            return part < 0 ? locator.read(topic, row, work) : work.apply(reader);
          } catch (ArchiveException e) {
            e.throwUnlessDamage();
            if (part < 0) {
              // Check the bucket's marker object before reporting damage. With a wrong bucket
              // address every object appears to be missing, and consumers must not skip such
              // objects.
              marker.require();
            }
            throw e.withContents(topic, row.firstStoreMs(), row.lastStoreMs());
          }
        });
  }

  void requireOwner() {
    if (!catalog.store().owner()) {
      throw ArchiveException.refused(
          ArchiveProblem.NOT_TAKEN.detail(), ArchiveProblem.NOT_TAKEN.remedy());
    }
  }
}
