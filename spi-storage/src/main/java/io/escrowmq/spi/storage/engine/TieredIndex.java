package io.escrowmq.spi.storage.engine;

import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Searches the local messages, and then the archive. A key may be a {@link KeyPhrase}. An empty
 * last page means that no tier has such a message: a search that cannot be completed throws. Use
 * the local index alone where a request must not wait for the bucket. Thread-safe; blocks.
 */
@Internal
public final class TieredIndex implements MessageIndex {

  /** The number of consecutive empty pages after which a search of the archive is refused. */
  private static final int MAX_EMPTY_PAGES = 128;

  private final MessageIndex tiers;

  /**
   * Wraps an index that passes a query to the archive if {@link Query#continuesInArchive}, as a
   * broker's index does.
   */
  public TieredIndex(MessageIndex tiers) {
    this.tiers = query -> KeyPhrase.find(tiers, query);
  }

  /** Returns the index of all tiers of a store. */
  public static TieredIndex of(Storage storage) {
    return new TieredIndex(query ->
        query.continuesInArchive() ? storage.archive().find(query) : storage.index().find(query));
  }

  /** A page can have fewer messages than the limit without being the last. */
  @Override
  public Answer find(Query query) {
    if (query.continuesInArchive()) {
      return nextArchived(query);
    }
    Answer local = tiers.find(query);
    if (local.continuation().isPresent()) {
      return local;
    }
    int room = query.limit() - local.messages().size();
    Query rest = query.page(Math.max(1, room), Optional.of(ArchiveTier.SEARCH_START));
    if (local.messages().isEmpty()) {
      return nextArchived(rest);
    }
    Answer archived = tiers.find(rest);
    if (room == 0) {
      return new Answer(
          local.messages(),
          archived.messages().isEmpty() ? archived.continuation() : rest.continuation());
    }
    // A message that leaves the engine between the two searches is in both results.
    return new Answer(
        Stream.concat(
                local.messages().stream(),
                archived.messages().stream().filter(it -> !local.messages().contains(it)))
            .toList(),
        archived.continuation());
  }

  /** Returns the local matches or, only if there are none, the newest archived matches. */
  public List<Message> findNewest(Query query) {
    List<Message> local = tiers.find(query).messages();
    return local.isEmpty()
        ? nextArchived(query.page(query.limit(), Optional.of(ArchiveTier.SEARCH_START))).messages()
        : local;
  }

  /** Reads pages until the result has the query's limit, or all tiers are searched. */
  public Answer findAll(Query query) {
    List<Message> found = new ArrayList<>();
    Optional<Bytes> next = query.continuation();
    do {
      Answer page = find(query.page(query.limit() - found.size(), next));
      found.addAll(page.messages());
      next = page.continuation();
    } while (next.isPresent() && found.size() < query.limit());
    return new Answer(found, next);
  }

  private Answer nextArchived(Query query) {
    Optional<Bytes> next = query.continuation();
    for (int pages = 0; pages < MAX_EMPTY_PAGES; pages++) {
      Answer page = tiers.find(query.page(query.limit(), next));
      next = page.continuation();
      if (!page.messages().isEmpty() || next.isEmpty()) {
        return page;
      }
    }
    throw StorageException.refused(
        "the older archived messages of topic "
            + query.topic()
            + " were not searched, because the topic has too many objects for one request",
        "Limit the search to a time range, or use './mq archive find'.");
  }
}
