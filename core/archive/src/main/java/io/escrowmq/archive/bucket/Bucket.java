package io.escrowmq.archive.bucket;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A store of immutable objects. Names are slash-separated, and consist of ASCII letters, digits and
 * {@code . _ -}. Thread-safe. Every method blocks, and throws {@link ArchiveException} on failure.
 */
public interface Bucket extends AutoCloseable {

  /** Stores an object durably and atomically. */
  default StoredObject put(String name, byte[] content, ObjectLock lock) {
    return putAfter(CompletableFuture.allOf(), name, content, lock);
  }

  /**
   * Like {@link #put}. The transfer starts at once, but the object appears only after the
   * precondition has succeeded. If the precondition fails, stores nothing and throws like {@link
   * CompletableFuture#join}.
   */
  StoredObject putAfter(
      CompletableFuture<?> precondition, String name, byte[] content, ObjectLock lock);

  /** Returns exactly {@code length} bytes, at least one, from the given position of an object. */
  byte[] get(StoredObject object, long position, int length);

  /** Deletes one version of an object. Does nothing if the version does not exist. */
  void delete(StoredObject object);

  /** Deletes all versions of an object's name, so that none of its data stays in the bucket. */
  default void purge(StoredObject object) {
    delete(object);
  }

  /** Locks an existing version, or extends its lock. A weaker or shorter lock is rejected. */
  default void lock(StoredObject object, ObjectLock lock) {
    throw ArchiveException.rejected(
        "the bucket cannot lock objects", "Use an S3 bucket with object lock.");
  }

  /** Returns {@link DefaultRetention#NONE} also if the credentials may not read the setting. */
  default DefaultRetention defaultRetention() {
    return DefaultRetention.NONE;
  }

  /**
   * Lists the objects below a folder, in name order. A bucket with object lock lists all versions
   * of a name, newest first.
   *
   * @param folder a prefix that ends with a slash
   */
  List<StoredObject> list(String folder);

  /**
   * Like {@link #list}, but includes overwritten and deleted versions also without object lock, if
   * the credentials may list them.
   *
   * @param prefix a folder, or the name of an object
   */
  default List<StoredObject> listVersions(String prefix) {
    return list(prefix);
  }

  /**
   * Lists the objects below a folder, each in its oldest version. The archive never changes an
   * object, so a newer version with other bytes was not written by the archive.
   */
  default List<StoredObject> listOriginals(String folder) {
    Map<String, StoredObject> byName = new TreeMap<>();
    list(folder).forEach(object -> byName.put(object.name(), object));
    return List.copyOf(byName.values());
  }

  /** Returns the other versions of an object's name, oldest first. */
  default List<StoredObject> otherVersions(StoredObject object) {
    return listVersions(object.name()).reversed().stream()
        .filter(it -> it.name().equals(object.name()) && !it.equals(object))
        .toList();
  }

  /**
   * Reads an object with a reader that verifies the content. If the given version is damaged, reads
   * the oldest intact version instead.
   */
  default <T> T readIntact(StoredObject object, Function<StoredObject, T> reader) {
    try {
      return reader.apply(object);
    } catch (ArchiveException damage) {
      damage.throwUnlessDamage();
      for (StoredObject version : otherVersions(object)) {
        try {
          return reader.apply(version);
        } catch (ArchiveException e) {
          e.throwUnlessDamage();
        }
      }
      throw damage;
    }
  }

  /**
   * Lists the direct subfolders of {@code parent}, each with its full name and a final slash. Empty
   * subfolders may be included.
   */
  default List<String> folders(String parent) {
    return list(parent).stream()
        .map(it -> it.name().substring(0, it.name().indexOf('/', parent.length()) + 1))
        .filter(it -> !it.isEmpty())
        .distinct()
        .toList();
  }

  /** Aborts the requests in flight. */
  @Override
  void close();

  /** Stores an object, reads it back and compares the bytes. */
  default StoredObject putVerified(String name, byte[] content, ObjectLock lock) {
    StoredObject stored = put(name, content, lock);
    verify(stored, content);
    return stored;
  }

  /** Reads an object back, and throws unless it has the given bytes. */
  default void verify(StoredObject stored, byte[] content) {
    int maxRangeBytes = 8 << 20;
    for (int from = 0; from < content.length; from += maxRangeBytes) {
      int length = Math.min(maxRangeBytes, content.length - from);
      if (!Arrays.equals(get(stored, from, length), 0, length, content, from, from + length)) {
        throw ArchiveException.unavailable(
            "the object " + stored.name() + " was read back with other bytes than were uploaded",
            "Check the object store and any proxy in front of it.",
            null);
      }
    }
  }

  /** Returns a whole object. An empty object, or one above the limit, counts as damaged. */
  default byte[] getAll(StoredObject object, int maxBytes) {
    if (object.sizeBytes() < 1 || object.sizeBytes() > maxBytes) {
      throw ArchiveException.damaged(object.name(), "has an impossible size", null);
    }
    return get(object, 0, (int) object.sizeBytes());
  }
}
