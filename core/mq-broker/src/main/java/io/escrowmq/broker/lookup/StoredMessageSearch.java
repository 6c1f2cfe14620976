package io.escrowmq.broker.lookup;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.messages.OffsetIds;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.engine.KeyPhrase;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Searches the indexes of the topics and of the archive. Blocks. Thread-safe. */
final class StoredMessageSearch {
  private static final int MAX_COPIES_PER_TOPIC = 256;
  private static final int MAX_NAMED_TOPICS = 5;

  /**
   * A frequent key must not fill the heap, because the index returns messages with their bodies.
   */
  private static final long MAX_READ_BYTES = 32L << 20;

  private static final int PAGE_SIZE = 16;

  private final BlockStorage storage;
  private final TopicManager topics;

  StoredMessageSearch(BlockStorage storage, TopicManager topics) {
    this.storage = storage;
    this.topics = topics;
  }

  void searchLocal(LookupProgress progress) {
    String key = progress.query().key();
    Set<String> selected = selectedTopics(progress.query());
    OffsetIds.positionOf(key).stream()
        .filter(position -> position >= 0)
        .boxed()
        .flatMap(position -> storage.log().at(position).stream())
        .filter(it ->
            selected.contains(it.topic())
                && OffsetIds.of(it.storeHost(), it.position()).equalsIgnoreCase(key))
        .forEach(it -> add(progress, it, Tier.LOCAL));
    for (Field field : Field.values()) {
      String value = field == Field.KEY ? KeyPhrase.of(key).lookupWord() : key;
      search(
          progress,
          Tier.LOCAL,
          storage.index().candidateTopics(selected, field, value),
          field,
          key);
    }
  }

  void searchArchive(LookupProgress progress) {
    List<String> archived =
        selectedTopics(progress.query()).stream()
            .filter(topic -> topics.allQueues(topic).stream().anyMatch(this::hasArchived))
            .sorted()
            .toList();
    if (progress.query().archive()) {
      for (Field field : Field.values()) {
        search(progress, Tier.ARCHIVE, archived, field, progress.query().key());
      }
    } else if (!archived.isEmpty()) {
      progress.addGap(
          SearchGap.Place.ARCHIVE,
          "The request excludes the archived messages of "
              + archived.stream().limit(MAX_NAMED_TOPICS).collect(Collectors.joining(", "))
              + (archived.size() > MAX_NAMED_TOPICS ? " and further topics." : "."));
    }
  }

  boolean hasArchived(QueueId queue) {
    return storage.archive().localStartOffset(queue) > 0 && storage.archivedBelow(queue) > 0;
  }

  /** The part of a topic that a search reads. */
  enum Tier {
    LOCAL,
    ARCHIVE
  }

  /** Adds the newest messages with the value in each topic. */
  void search(
      LookupProgress progress, Tier tier, Collection<String> names, Field field, String value) {
    long bytes = 0;
    // In descending order, originals precede the topics %RETRY% and %DLQ%.
    for (String topic : new TreeSet<>(names).reversed()) {
      for (Message message : find(progress, tier, topic, field, value)) {
        add(progress, message, tier);
        bytes += message.size();
      }
      if (bytes > MAX_READ_BYTES) {
        progress.addGap(
            SearchGap.Place.TOPICS,
            "The matches are too large to search further topics. Name a topic.");
        return;
      }
    }
  }

  /** Returns a topic's newest messages with the value. */
  List<Message> find(LookupProgress progress, Tier tier, String topic, Field field, String value) {
    int limit = topics.isApplicationTopic(topic) ? progress.query().limit() : MAX_COPIES_PER_TOPIC;
    MessageIndex index =
        query -> {
          progress.checkDeadline(
              "Name a topic, or use './mq message get --topic TOPIC --key KEY'.");
          return storage.index().find(query);
        };
    List<Message> found = new ArrayList<>();
    Optional<Bytes> next =
        tier == Tier.ARCHIVE ? Optional.of(ArchiveTier.SEARCH_START) : Optional.empty();
    do {
      MessageIndex.Answer page =
          KeyPhrase.find(
              index,
              new MessageIndex.Query(topic, field, value, 0, Long.MAX_VALUE, PAGE_SIZE, next));
      found.addAll(page.messages());
      next = page.continuation();
    } while (next.isPresent()
        && found.size() <= limit
        && found.stream().mapToLong(Message::size).sum() <= MAX_READ_BYTES);
    next.ifPresent(_ -> progress.markTruncated());
    return found;
  }

  private Set<String> selectedTopics(LookupQuery query) {
    return topics.list().stream()
        .map(TopicConfig::name)
        .filter(it -> !TopicNames.isRepartitionTopic(it))
        .filter(it ->
            MessageOrigin.isRetryOrDeadLetter(it)
                || query.topic().map(it::equals).orElseGet(() -> topics.isApplicationTopic(it)))
        .collect(Collectors.toSet());
  }

  private static void add(LookupProgress progress, Message message, Tier tier) {
    progress.add(
        List.of(message.queueId(), message.queueOffset()),
        LookupMatch.of(
            stateOf(message.topic(), tier),
            message,
            message.storeTimeMs(),
            new LookupMatch.InQueue(message)));
  }

  private static MatchState stateOf(String topic, Tier tier) {
    if (MessageOrigin.isRetryOrDeadLetter(topic)) {
      return TopicNames.isRetry(topic) ? MatchState.RETRY : MatchState.DEAD_LETTER;
    }
    return tier == Tier.ARCHIVE ? MatchState.ARCHIVED : MatchState.STORED;
  }
}
