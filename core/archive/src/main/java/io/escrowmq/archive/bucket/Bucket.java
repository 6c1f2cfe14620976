package io.escrowmq.archive.bucket;

import java.util.Arrays;
import java.util.List;

/**
 * A store of immutable objects. Names are slash-separated, and consist of ASCII letters, digits and
 * {@code . _ -}. Thread-safe. Every method blocks, and throws {@link ArchiveException} on failure.
 */
public interface Bucket extends AutoCloseable {

  /** Stores an object durably and atomically. */
  StoredObject put(String name, byte[] content, ObjectLock lock);

  /** Returns exactly {@code length} bytes, at least one, from the given position of an object. */
  byte[] get(StoredObject object, long position, int length);

  /** Deletes an object. Does nothing if the object does not exist. */
  void delete(StoredObject object);

  /**
   * Lists the objects below a folder, in name order. A bucket with object lock lists all versions
   * of a name, newest first.
   *
   * @param folder a prefix that ends with a slash
   */
  List<StoredObject> list(String folder);

  /**
   * Lists the non-empty direct subfolders of {@code parent}, each with its full name and a final
   * slash.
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
    int maxRangeBytes = 8 << 20;
    StoredObject stored = put(name, content, lock);
    for (int from = 0; from < content.length; from += maxRangeBytes) {
      int length = Math.min(maxRangeBytes, content.length - from);
      if (!Arrays.equals(get(stored, from, length), 0, length, content, from, from + length)) {
        throw ArchiveException.unavailable(
            "the object " + name + " was read back with other bytes than were uploaded",
            "Check the object store and any proxy in front of it.",
            null);
      }
    }
    return stored;
  }

  /** Returns a whole object. An empty object, or one above the limit, counts as damaged. */
  default byte[] getAll(StoredObject object, int maxBytes) {
    if (object.sizeBytes() < 1 || object.sizeBytes() > maxBytes) {
      throw ArchiveException.damaged(object.name(), "has an impossible size", null);
    }
    return get(object, 0, (int) object.sizeBytes());
  }
}
