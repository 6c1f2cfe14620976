package io.escrowmq.rocksdb.files;

import static java.util.Objects.requireNonNull;

import io.escrowmq.spi.storage.StorageException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * The column families of an open database. All access happens within {@link #enter()}: {@link
 * #close} waits for current accesses and rejects later ones, which would crash the native library.
 * Thread-safe.
 *
 * @param <F> the enum that lists the database's fixed column families
 */
public final class ColumnFamilyHandles<F extends Enum<F>> {

  private final RocksDB database;
  private final ReadOptions reading;
  private final BiFunction<String, RocksDBException, StorageException> failure;
  private final Map<F, ColumnFamilyHandle> handles;
  private final Map<F, Integer> numbers;
  private final ReentrantReadWriteLock closeLock = new ReentrantReadWriteLock();
  private final Access access = closeLock.readLock()::unlock;
  private boolean closed;

  /** An access to the database, which lasts until it is closed. */
  public interface Access extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Wraps the families of a newly opened database. {@code opened} must start with their handles, in
   * the order of the enum constants. {@code failure} converts an error, given the name of the
   * operation.
   */
  public ColumnFamilyHandles(
      RocksDB database,
      ReadOptions reading,
      Class<F> names,
      Iterator<ColumnFamilyHandle> opened,
      BiFunction<String, RocksDBException, StorageException> failure) {
    this.database = database;
    this.reading = reading;
    this.failure = failure;
    this.handles = new EnumMap<>(names);
    this.numbers = new EnumMap<>(names);
    for (F family : names.getEnumConstants()) {
      ColumnFamilyHandle handle = opened.next();
      handles.put(family, handle);
      numbers.put(family, handle.getID());
    }
  }

  /** Starts an access to the database; throws {@code Closed} if the database is closed. */
  public Access enter() {
    closeLock.readLock().lock();
    if (closed) {
      closeLock.readLock().unlock();
      throw new StorageException.Closed();
    }
    return access;
  }

  /** Returns the number of reads and writes in progress. */
  public int activeAccesses() {
    return closeLock.getReadLockCount();
  }

  public List<ColumnFamilyHandle> all() {
    return List.copyOf(handles.values());
  }

  public ColumnFamilyHandle handle(F family) {
    return requireNonNull(handles.get(family));
  }

  /** Returns the id of a family in a write batch. */
  public int number(F family) {
    return requireNonNull(numbers.get(family));
  }

  /** Returns the value, or null if there is none. */
  public byte @Nullable [] get(F family, byte[] key) {
    return get(handle(family), reading, key);
  }

  public byte @Nullable [] get(ColumnFamilyHandle family, ReadOptions options, byte[] key) {
    try (Access _ = enter()) {
      return database.get(family, options, key);
    } catch (RocksDBException e) {
      throw failure.apply("reading", e);
    }
  }

  /** Visits rows in key order, starting at the given key. */
  public void scan(F family, byte[] from, RowVisitor visitor) {
    scan(handle(family), reading, from, visitor);
  }

  /**
   * Visits the rows with keys in {@code [from, end)}. Unlike a visitor that stops at the first key
   * outside its range, this scan does not step over the tombstones that follow the range.
   */
  public void scan(F family, byte[] from, byte[] end, RowVisitor visitor) {
    scan(family, reading, from, end, visitor);
  }

  public void scan(F family, ReadOptions options, byte[] from, byte[] end, RowVisitor visitor) {
    try (Access _ = enter();
        Slice upperBound = new Slice(end);
        ReadOptions bounded = new ReadOptions(options).setIterateUpperBound(upperBound)) {
      if (Arrays.compareUnsigned(from, end) < 0) {
        scan(handle(family), bounded, from, visitor);
      }
    }
  }

  public void scan(
      ColumnFamilyHandle family, ReadOptions options, byte[] from, RowVisitor visitor) {
    try (Access _ = enter();
        RocksIterator rows = database.newIterator(family, options)) {
      for (rows.seek(from); rows.isValid(); rows.next()) {
        if (!visitor.row(rows.key(), rows.value())) {
          return;
        }
      }
      rows.status();
    } catch (RocksDBException e) {
      throw failure.apply("scanning", e);
    }
  }

  /**
   * Waits for reads in progress, runs {@code before}, closes the family handles, and runs {@code
   * after}, which closes the database. Idempotent.
   */
  public void close(Runnable before, Runnable after) {
    closeLock.writeLock().lock();
    try {
      if (!closed) {
        before.run();
        closed = true;
        handles.values().forEach(ColumnFamilyHandle::close);
        after.run();
      }
    } finally {
      closeLock.writeLock().unlock();
    }
  }
}
