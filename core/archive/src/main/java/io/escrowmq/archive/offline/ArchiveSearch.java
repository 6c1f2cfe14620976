package io.escrowmq.archive.offline;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.format.BlockEntry;
import io.escrowmq.archive.format.MessageIdentity;
import io.escrowmq.archive.format.ObjectIndex;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.archive.format.ObjectReader;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.engine.KeyPhrase;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads a topic's messages from the bucket, without a store. The listener receives each queue's
 * messages in offset order, and each message once, even if a repeated upload has left the message
 * in two objects. Single-use; blocks.
 */
public final class ArchiveSearch {

  private static final int MAX_CONCURRENT_OBJECTS = 16;
  private static final int MAX_MARKER_BYTES = 1024;

  /**
   * The number of reported blocks that are remembered per queue to detect duplicates. The value is
   * twice the maximum number of blocks in an object.
   */
  private static final int MAX_REMEMBERED_BLOCKS = 8192;

  private final Bucket bucket;
  private final Criteria criteria;
  private final Listener listener;
  private final Map<StoreQueue, Deque<ReportedBlock>> reported = new HashMap<>();

  /**
   * The messages to report.
   *
   * @param key a key or unique id; empty for all messages
   * @param fromMs the first store time, inclusive
   * @param toMs the last store time, exclusive
   */
  public record Criteria(String topic, Optional<String> key, long fromMs, long toMs) {

    private boolean matches(Message message) {
      return message.storeTimeMs() >= fromMs
          && message.storeTimeMs() < toMs
          && key.map(it -> KeyPhrase.of(it).isIn(message) || message.uniqueKey().equals(key))
              .orElse(true);
    }
  }

  /** The store that uploaded a message. */
  public record Source(String broker, String archiveId, int generation) {}

  /** Receives the results on the caller's thread. */
  public interface Listener {

    void onMessage(Source source, Message message);

    /** Reports a damaged or missing object, after which the search continues. */
    void onDamage(String description);

    void onProgress(long doneObjects, long totalObjects);
  }

  private record StoreQueue(String archiveId, int queue) {}

  private record ReportedBlock(StoredObject object, BlockEntry entry) {}

  private record Candidate(Source source, long number, StoredObject object) {}

  public ArchiveSearch(Bucket bucket, Criteria criteria, Listener listener) {
    this.bucket = bucket;
    this.criteria = criteria;
    this.listener = listener;
  }

  /** Runs the search, and returns how many objects the topic has in the bucket. */
  public int run() {
    List<Candidate> candidates = new ArrayList<>();
    for (String folder : bucket.folders(ObjectName.MESSAGES)) {
      candidates.addAll(
          candidatesOf(folder.substring(ObjectName.MESSAGES.length(), folder.length() - 1)));
    }
    Deque<CompletableFuture<List<BlockEntry>>> ahead = new ArrayDeque<>();
    for (int done = 0; done < candidates.size(); done++) {
      while (ahead.size() < Math.min(MAX_CONCURRENT_OBJECTS, candidates.size() - done)) {
        StoredObject object = candidates.get(done + ahead.size()).object();
        ahead.add(
            CompletableFuture.supplyAsync(
                () -> read(object, this::matchingBlocks), Thread::startVirtualThread));
      }
      Candidate candidate = candidates.get(done);
      reportingDamage(() ->
          ahead.remove().join().forEach(block -> reportingDamage(() -> report(candidate, block))));
      listener.onProgress(done + 1L, candidates.size());
    }
    return candidates.size();
  }

  private List<Candidate> candidatesOf(String archiveId) {
    String folder = ObjectName.folder(archiveId, criteria.topic());
    List<StoredObject> objects = bucket.listOriginals(folder);
    if (objects.isEmpty()) {
      return List.of();
    }
    String broker = brokerName(archiveId);
    List<Candidate> candidates = new ArrayList<>();
    for (StoredObject object : objects) {
      ObjectName.parse(object.name())
          .ifPresent(name ->
              candidates.add(
                  new Candidate(
                      new Source(broker, archiveId, name.generation()), name.number(), object)));
    }
    Map<Source, Long> lastNumbers = new HashMap<>();
    for (Candidate candidate : candidates) {
      Long last = lastNumbers.put(candidate.source(), candidate.number());
      if (last != null && candidate.number() > last + 1) {
        listener.onDamage(
            "the objects %s to %s of %s are missing"
                .formatted(last + 1, candidate.number() - 1, folder));
      }
    }
    return candidates;
  }

  /** Returns the name in the oldest version of a store's marker; empty if the marker is lost. */
  private String brokerName(String archiveId) {
    String name = ObjectName.STORES + archiveId;
    return bucket.listVersions(name).reversed().stream()
        .filter(it ->
            it.name().equals(name) && it.sizeBytes() > 0 && it.sizeBytes() <= MAX_MARKER_BYTES)
        .findFirst()
        .map(it -> new String(bucket.getAll(it, MAX_MARKER_BYTES), UTF_8).strip())
        .orElse("");
  }

  private <T> T read(StoredObject object, Function<ObjectReader, T> work) {
    return bucket.readIntact(object, version -> work.apply(new ObjectReader(bucket, version)));
  }

  private Stream<Message> messages(StoredObject object, BlockEntry block) {
    return read(object, reader -> reader.block(block)).messages();
  }

  private List<BlockEntry> matchingBlocks(ObjectReader reader) {
    ObjectIndex index = reader.index();
    Predicate<BlockEntry> inTime =
        block -> block.lastStoreMs() >= criteria.fromMs() && block.firstStoreMs() < criteria.toMs();
    if (index.blocks().stream().noneMatch(inTime)) {
      return List.of();
    }
    return criteria
        .key()
        .map(key ->
            Stream.of(key, KeyPhrase.of(key).lookupWord())
                .distinct()
                .flatMap(it -> reader.blocksWithKey(index, it).stream())
                .distinct()
                .toList())
        .orElse(index.blocks())
        .stream()
        .filter(inTime)
        .toList();
  }

  private void report(Candidate candidate, BlockEntry block) {
    Deque<ReportedBlock> recent =
        reported.computeIfAbsent(
            new StoreQueue(candidate.source().archiveId(), block.queue()), _ -> new ArrayDeque<>());
    Set<MessageIdentity> duplicates =
        recent.stream()
            .filter(it -> it.entry().overlaps(block))
            .flatMap(it -> messages(it.object(), it.entry()))
            .map(MessageIdentity::of)
            .collect(Collectors.toSet());
    List<Message> unreported =
        messages(candidate.object(), block)
            .filter(criteria::matches)
            .filter(message -> !duplicates.contains(MessageIdentity.of(message)))
            .toList();
    unreported.forEach(message -> listener.onMessage(candidate.source(), message));
    if (!unreported.isEmpty()) {
      recent.add(new ReportedBlock(candidate.object(), block));
    }
    if (recent.size() > MAX_REMEMBERED_BLOCKS) {
      recent.removeFirst();
    }
  }

  private void reportingDamage(Runnable work) {
    try {
      work.run();
    } catch (ArchiveException | CompletionException e) {
      RuntimeException failure =
          e instanceof CompletionException && e.getCause() instanceof RuntimeException cause
              ? cause
              : e;
      if (!(failure instanceof ArchiveException damage)
          || damage.reason() != ArchiveException.Reason.DAMAGED) {
        throw failure;
      }
      listener.onDamage(damage.getMessage());
    }
  }
}
