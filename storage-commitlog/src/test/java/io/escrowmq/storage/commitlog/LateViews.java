package io.escrowmq.storage.commitlog;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Creates views whose recorded log position is earlier than the data that they contain. */
final class LateViews {

  /**
   * The column families with data that only a checkpoint writes: its position, the hold counts and
   * the queue bounds.
   */
  private static final List<String> CHECKPOINTED = List.of("default", "queues");

  private LateViews() {}

  /** Restores the rows of an earlier checkpoint, and leaves all other rows unchanged. */
  static void putBack(Path views, Path earlier) throws RocksDBException {
    try (OpenViews now = new OpenViews(views);
        OpenViews then = new OpenViews(earlier);
        FlushOptions wait = new FlushOptions()) {
      for (String name : CHECKPOINTED) {
        try (RocksIterator rows = then.database.newIterator(then.family(name))) {
          for (rows.seekToFirst(); rows.isValid(); rows.next()) {
            now.database.put(now.family(name), rows.key(), rows.value());
          }
        }
      }
      now.database.flush(wait, now.handles);
    }
  }

  private static final class OpenViews implements AutoCloseable {
    private final DBOptions options = new DBOptions();
    private final List<ColumnFamilyHandle> handles = new ArrayList<>();
    private final List<String> names;
    private final RocksDB database;

    OpenViews(Path directory) throws RocksDBException {
      try (Options listing = new Options()) {
        names =
            RocksDB.listColumnFamilies(listing, directory.toString()).stream()
                .map(name -> new String(name, UTF_8))
                .toList();
      }
      database =
          RocksDB.open(
              options,
              directory.toString(),
              names.stream().map(name -> new ColumnFamilyDescriptor(name.getBytes(UTF_8))).toList(),
              handles);
    }

    ColumnFamilyHandle family(String name) {
      return handles.get(names.indexOf(name));
    }

    @Override
    public void close() {
      handles.forEach(ColumnFamilyHandle::close);
      database.close();
      options.close();
    }
  }
}
