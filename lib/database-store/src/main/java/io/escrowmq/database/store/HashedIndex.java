package io.escrowmq.database.store;

import io.escrowmq.database.store.rows.IndexHash;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** An index from {@link IndexHash} to positions, which increase with the store time. */
public interface HashedIndex extends MessageIndex {

  QueueHeadCache queueHeadCache();

  /**
   * Returns the messages with the hash in the query's time range, below a position and newest
   * first. A page with fewer messages than the limit is the last.
   */
  List<Message> page(Query query, long hash, long below, int limit);

  @Override
  default Answer find(Query query) {
    long hash = IndexHash.of(query.topic(), query.field(), query.value());
    int wanted = query.limit() + 1;
    List<Message> found = new ArrayList<>();
    long below = query.continuation().map(Bytes::asUtf8).map(Long::valueOf).orElse(Long.MAX_VALUE);
    boolean more = true;
    while (more && found.size() < wanted) {
      List<Message> page = page(query, hash, below, wanted - found.size());
      more = page.size() == wanted - found.size();
      page.stream()
          .filter(message -> query.matches(message) && !queueHeadCache().isTrimmed(message))
          .forEach(found::add);
      below = page.isEmpty() ? below : page.getLast().position();
    }
    if (found.size() <= query.limit()) {
      return new Answer(found, Optional.empty());
    }
    List<Message> answer = found.subList(0, query.limit());
    return new Answer(answer, Optional.of(Bytes.utf8(Long.toString(answer.getLast().position()))));
  }
}
