package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.catalog.ArchiveIdentityRow;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.format.BlockEntry;
import io.escrowmq.archive.format.MessageBlock;
import io.escrowmq.archive.format.MessageIdentity;
import io.escrowmq.archive.format.ObjectIndex;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.archive.format.ObjectReader;
import io.escrowmq.spi.storage.OwnCommand;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a topic's objects in the bucket against the checksums in the catalog, one page of objects
 * per call. Also finds unknown objects: those that the catalog does not list. Blocks.
 */
record ArchiveVerifier(ArchiveContext context, TopicRow topic) {

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveVerifier.class);
  private static final int MAX_PAGE_OBJECTS = 64;
  private static final long MAX_PAGE_BYTES = 32 << 20;

  /** How many cataloged objects are searched for copies of the messages of an unlisted object. */
  private static final int MAX_COMPARED_OBJECTS = UploadPipeline.MAX_CONCURRENT_UPLOADS + 16;

  private static final int WHOLE_OBJECT = -2;

  VerificationPage verify(long fromNumber, boolean deleteUnknown) {
    long first = Math.max(fromNumber, topic.firstNumber());
    long number = first;
    long bytes = 0;
    List<String> damaged = new ArrayList<>();
    while (number < topic.nextNumber()
        && number - first < MAX_PAGE_OBJECTS
        && bytes < MAX_PAGE_BYTES) {
      ObjectRow row = row(number++);
      bytes += row.sizeBytes();
      damageOf(row).ifPresent(damaged::add);
    }
    if (number < topic.nextNumber()) {
      return new VerificationPage(
          number - first, bytes, number, damaged, List.of(), List.of(), null);
    }
    List<StoredObject> unknown = new ArrayList<>();
    List<String> deleted = new ArrayList<>();
    for (StoredObject object : unknownObjects()) {
      if (deleteUnknown && isAbandonedUpload(object) && tryPurge(object)) {
        deleted.add(object.name());
      } else {
        unknown.add(object);
      }
    }
    return new VerificationPage(
        number - first,
        bytes,
        null,
        damaged,
        unknown.stream().map(StoredObject::name).toList(),
        deleted,
        adviceOn(unknown));
  }

  private boolean tryPurge(StoredObject object) {
    try {
      context.bucket().purge(object);
      return true;
    } catch (ArchiveException e) {
      e.throwUnlessRejection();
      LOG.warn("an unknown object stays in the bucket: {}", e.getMessage());
      return false;
    }
  }

  private @Nullable String adviceOn(List<StoredObject> unknown) {
    List<BlockEntry> blocks =
        unknown.stream()
            .limit(MAX_PAGE_OBJECTS)
            .flatMap(it -> new ObjectReader(context.bucket(), it).indexIfIntact().stream())
            .flatMap(it -> it.blocks().stream())
            .toList();
    if (blocks.isEmpty()) {
      return null;
    }
    Instant first =
        Instant.ofEpochMilli(
            blocks.stream().mapToLong(BlockEntry::firstStoreMs).min().orElseThrow());
    return OwnCommand.in(
        ("The unknown objects of topic %s have %s%s messages, stored from %s on. Consumers do not read these objects."
                + " Those that --delete-unknown keeps may have the only copy of messages, for example of those after a restored backup."
                + " Save them with './mq archive export %s --from %s'.")
            .formatted(
                topic.topic(),
                unknown.size() > MAX_PAGE_OBJECTS ? "more than " : "",
                blocks.stream().mapToLong(it -> it.endOffset() - it.firstOffset()).sum(),
                first,
                topic.topic(),
                first));
  }

  private Optional<String> damageOf(ObjectRow row) {
    String name = context.catalog().locate(topic.topic(), row).name();
    try {
      context.read(topic.topic(), row, WHOLE_OBJECT, reader -> verifiedIndex(reader, row));
      context.monitor().clearDamage(name);
      return Optional.empty();
    } catch (ArchiveException e) {
      e.throwUnlessDamage();
      if (row.unusedSinceMs() != ObjectRow.IN_USE) {
        context.monitor().clearDamage(name);
      }
      return Optional.of(e.getMessage());
    }
  }

  private ObjectIndex verifiedIndex(ObjectReader reader, ObjectRow row) {
    if (!reader.sha256().equals(row.sha256())) {
      throw ArchiveException.damaged(reader.object().name(), "does not match its SHA-256", null);
    }
    ObjectIndex index = reader.index();
    long number = row.name().number();
    if (number > topic.firstNumber() && !index.previousSha256().equals(row(number - 1).sha256())) {
      throw ArchiveException.damaged(
          index.name(), "follows another object than the store lists", null);
    }
    return index;
  }

  private List<StoredObject> unknownObjects() {
    return context
        .bucket()
        .listOriginals(ObjectName.folder(context.catalog().store().archiveId(), topic.topic()))
        .stream()
        .filter(
            object -> ObjectName.parse(object.name()).filter(this::isListedOrInFlight).isEmpty())
        .toList();
  }

  /**
   * Whether an object is being uploaded or is in the catalog. The catalog is read second, so that
   * an upload that ends between the two checks is not missed.
   */
  private boolean isListedOrInFlight(ObjectName name) {
    return context.monitor().uploadsInFlight.contains(name)
        || context.catalog().contains(topic.topic(), name);
  }

  /**
   * Whether an unknown object is left over from a failed upload: its name has this store's
   * generation, and the cataloged objects contain all its messages. Any other unknown object may
   * hold the only copy of messages that the store lost when it was restored or its database was
   * rolled back.
   */
  private boolean isAbandonedUpload(StoredObject object) {
    return ObjectName.parse(object.name())
        .filter(name -> isOwn(name) && isRedundant(object, name.number()))
        .isPresent();
  }

  /** Whether every message of an unknown object can be read from the listed objects. */
  private boolean isRedundant(StoredObject object, long number) {
    ObjectReader unknown = new ObjectReader(context.bucket(), object);
    // The repetition of parallel uploads can put a message into an object with a lower number.
    long first = Math.max(number - UploadPipeline.MAX_CONCURRENT_UPLOADS, topic.firstNumber());
    try {
      Map<ObjectReader, ObjectIndex> listed =
          LongStream.range(first, topic.nextNumber())
              .limit(MAX_COMPARED_OBJECTS)
              .mapToObj(it ->
                  context
                      .locator()
                      .read(topic.topic(), row(it), reader -> Map.entry(reader, reader.index())))
              .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
      return unknown.index().blocks().stream().allMatch(it -> isCopied(unknown.block(it), listed));
    } catch (ArchiveException e) {
      e.throwUnlessDamage();
      return false;
    }
  }

  private static boolean isCopied(MessageBlock block, Map<ObjectReader, ObjectIndex> listed) {
    Set<MessageIdentity> copies = new HashSet<>();
    listed.forEach((reader, index) ->
        index.blocks().stream()
            .filter(block.entry()::overlaps)
            .flatMap(it -> reader.block(it).messages())
            .forEach(message -> copies.add(MessageIdentity.of(message))));
    return block.messages().map(MessageIdentity::of).allMatch(copies::contains);
  }

  private boolean isOwn(ObjectName name) {
    ArchiveIdentityRow store = context.catalog().store();
    return store.owner() && name.generation() == store.generation();
  }

  private ObjectRow row(long number) {
    return context.catalog().object(topic.topic(), number);
  }
}
