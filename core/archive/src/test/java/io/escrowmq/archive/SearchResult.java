package io.escrowmq.archive;

import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.offline.ArchiveSearch;
import io.escrowmq.spi.storage.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The messages and the damage that a search of the topic {@code orders} has reported. */
record SearchResult(List<Message> messages, List<String> damage) implements ArchiveSearch.Listener {

  static SearchResult export(Bucket bucket) {
    return of(bucket, Optional.empty(), 0, Long.MAX_VALUE);
  }

  static SearchResult find(Bucket bucket, String key) {
    return of(bucket, Optional.of(key), 0, Long.MAX_VALUE);
  }

  static SearchResult of(Bucket bucket, Optional<String> key, long fromMs, long toMs) {
    SearchResult result = new SearchResult(new ArrayList<>(), new ArrayList<>());
    new ArchiveSearch(bucket, new ArchiveSearch.Criteria("orders", key, fromMs, toMs), result)
        .run();
    return result;
  }

  @Override
  public void onMessage(ArchiveSearch.Source source, Message message) {
    messages.add(message);
  }

  @Override
  public void onDamage(String description) {
    damage.add(description);
  }

  @Override
  public void onProgress(long doneObjects, long totalObjects) {}
}
