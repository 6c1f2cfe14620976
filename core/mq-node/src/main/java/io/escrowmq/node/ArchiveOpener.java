package io.escrowmq.node;

import io.escrowmq.archive.ArchivedStorage;
import io.escrowmq.archive.TopicRule;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TopicServices;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.ByteBuffer;

/** Puts the archive between a node's engine and its broker. */
record ArchiveOpener(NodeSettings settings, TimeSource time) {

  /** Returns the store for the broker: the engine itself if the node has no archive. */
  Storage open(Storage engine) {
    try {
      if (settings.archive().isEmpty()) {
        ArchiveCatalog.requireUnused(engine);
        return engine;
      }
      RandomBytesSource random = RandomBytesSource.system();
      return ArchivedStorage.open(
          engine,
          settings.archive().get(),
          settings.broker().name(),
          time,
          () -> ByteBuffer.wrap(random.bytes(Long.BYTES)).getLong());
    } catch (StorageException e) {
      throw new NodeStartException(
          e.kind() == StorageException.Kind.USER
              ? "The archive's settings do not fit the store"
              : "The broker cannot read its state",
          settings.storage().directory().toString(),
          String.valueOf(e.getMessage()),
          e.remedy(),
          e);
    }
  }

  /** Starts the uploads, once the broker knows the topics' attributes. */
  static void start(Storage storage, TopicServices topics) {
    if (storage instanceof ArchivedStorage archived) {
      archived.start(
          topic -> topics.route(topic).map(ArchiveOpener::ruleOf).orElse(TopicRule.DEFAULT));
    }
  }

  private static TopicRule ruleOf(TopicConfig topic) {
    return new TopicRule(
        TopicAttributes.reserveTime(topic), TopicAttributes.compaction(topic).isPresent());
  }
}
