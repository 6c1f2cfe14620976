package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Looks up messages by key, bucket by bucket, newest first. The index stores only hashes of keys,
 * so each message found is read and compared with the query. Thread-safe.
 */
record RocksDbIndex(RocksDbDatabase database, RocksDbLog log) implements MessageIndex {
  @Override
  public Answer find(Query query) {
    Search search = new Search(query);
    for (MessageBucket bucket : database.buckets().reversed()) {
      if (!search.mayBeIn(bucket)) {
        continue;
      }
      search.in(bucket);
      if (search.isFinished) {
        break;
      }
    }
    database.checkOpen();
    return search.answer();
  }

  private final class Search {
    private final Query query;
    private final byte[] prefix;
    private final long toMs;
    private final Optional<Cursor> after;
    private final List<Message> found = new ArrayList<>();
    private Optional<Bytes> last = Optional.empty();
    private boolean isFinished;
    private boolean hasMore;

    private Search(Query query) {
      this.query = query;
      long hash = KeyHashes.of(query.topic(), query.field(), query.value());
      this.prefix = RocksDbKeys.indexPrefix(hash);
      this.toMs = query.toMs();
      this.after = query.continuation().map(Cursor::decode);
      this.isFinished = toMs < 0;
    }

    private boolean mayBeIn(MessageBucket bucket) {
      boolean isLater = after.isPresent() && bucket.ordinal() > after.get().bucket();
      return !isFinished && !isLater && bucket.stats().firstMs() <= toMs;
    }

    private void in(MessageBucket bucket) {
      byte[] from =
          after
              .filter(cursor -> cursor.bucket() == bucket.ordinal())
              .map(cursor -> RowKeys.after(cursor.key().toArray()))
              .orElseGet(this::start);
      database.scan(bucket, from, (key, value) -> candidate(bucket, key));
    }

    private byte[] start() {
      return ByteBuffer.allocate(prefix.length + Long.BYTES).put(prefix).putLong(~toMs).array();
    }

    private boolean candidate(MessageBucket bucket, byte[] key) {
      if (!RowKeys.startsWith(key, prefix)) {
        return false;
      }
      if (RocksDbKeys.timeOfIndex(key) < query.fromMs()) {
        isFinished = true;
        return false;
      }
      Optional<Message> message =
          log.at(bucket, RocksDbKeys.uidOfIndex(key), RocksDbKeys.offsetOfIndex(key))
              .filter(query::matches);
      if (message.isEmpty()) {
        return true;
      }
      if (found.size() == query.limit()) {
        hasMore = true;
        isFinished = true;
        return false;
      }
      found.add(message.get());
      last = Optional.of(new Cursor(bucket.ordinal(), Bytes.wrap(key)).encode());
      return true;
    }

    private Answer answer() {
      return new Answer(found, hasMore ? last : Optional.empty());
    }
  }

  /** The position at which a page ended. */
  private record Cursor(long bucket, Bytes key) {
    Bytes encode() {
      byte[] last = key.toArray();
      return Bytes.wrap(
          ByteBuffer.allocate(Long.BYTES + last.length).putLong(bucket).put(last).array());
    }

    static Cursor decode(Bytes cursor) {
      ByteBuffer fields = ByteBuffer.wrap(cursor.toArray());
      long bucket = fields.getLong();
      byte[] key = new byte[fields.remaining()];
      fields.get(key);
      return new Cursor(bucket, Bytes.wrap(key));
    }
  }
}
