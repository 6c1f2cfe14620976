package io.escrowmq.archive.bucket;

import io.escrowmq.spi.storage.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A bucket whose objects are the files below a directory. It has no versions and no locks. */
public record DirectoryBucket(Path root) implements Bucket {

  private static final String UNFINISHED = ".uploading";

  /**
   * The maximum size of one file read or write. The JDK copies each transfer into a direct buffer
   * of the same size, and caches that buffer.
   */
  private static final int MAX_TRANSFER_BYTES = 1 << 20;

  public DirectoryBucket {
    root = root.toAbsolutePath().normalize();
  }

  @Override
  public StoredObject putAfter(
      CompletableFuture<?> precondition, String name, byte[] content, ObjectLock lock) {
    if (lock.mode() != ObjectLock.Mode.OFF) {
      throw ArchiveException.refused(
          "a directory cannot lock objects", "Use an S3 bucket with object lock.");
    }
    Path file = fileOf(name);
    Path folder = Objects.requireNonNull(file.getParent());
    try {
      createFolder(folder);
      // createTempFile also makes the file readable only by its owner, like a store's files.
      Path unfinished = Files.createTempFile(folder, "", UNFINISHED);
      try {
        write(unfinished, content);
        precondition.join();
        Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(unfinished);
      }
      Disk.real().forceDirectory(folder);
      return new StoredObject(name, "", content.length);
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  private static void write(Path file, byte[] content) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      int done = 0;
      while (done < content.length) {
        done += channel.write(window(content, done));
      }
      channel.force(true);
    }
  }

  private static ByteBuffer window(byte[] bytes, int from) {
    return ByteBuffer.wrap(bytes, from, Math.min(MAX_TRANSFER_BYTES, bytes.length - from));
  }

  private static void createFolder(Path folder) throws IOException {
    Path parent = folder.getParent();
    if (parent != null && !Files.isDirectory(folder)) {
      createFolder(parent);
      Files.createDirectories(folder);
      Disk.real().forceDirectory(parent);
    }
  }

  @Override
  public byte[] get(StoredObject object, long position, int length) {
    try (FileChannel channel = FileChannel.open(fileOf(object.name()))) {
      byte[] bytes = new byte[length];
      int done = 0;
      while (done < length) {
        int read = channel.read(window(bytes, done), position + done);
        if (read < 0) {
          throw ArchiveException.damaged(object.name(), "is truncated", null);
        }
        done += read;
      }
      return bytes;
    } catch (NoSuchFileException e) {
      throw ArchiveException.damaged(object.name(), "is missing", e);
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  @Override
  public void delete(StoredObject object) {
    try {
      Files.deleteIfExists(fileOf(object.name()));
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  @Override
  public List<StoredObject> list(String folder) {
    List<StoredObject> objects = new ArrayList<>();
    try {
      collect(fileOf(folder), objects);
    } catch (IOException e) {
      throw unusable(e);
    }
    objects.sort(Comparator.comparing(StoredObject::name));
    return objects;
  }

  /** Avoids the default's walk through all files of the archive. */
  @Override
  public List<String> folders(String parent) {
    try (Stream<Path> entries = Files.list(fileOf(parent))) {
      return entries
          .filter(Files::isDirectory)
          .map(it -> root.relativize(it) + "/")
          .sorted()
          .toList();
    } catch (NoSuchFileException _) {
      return List.of();
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  private void collect(Path path, List<StoredObject> objects) throws IOException {
    try {
      if (Files.isDirectory(path)) {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
          for (Path entry : entries) {
            collect(entry, objects);
          }
        }
      } else if (!path.toString().endsWith(UNFINISHED)) {
        objects.add(new StoredObject(root.relativize(path).toString(), "", Files.size(path)));
      }
    } catch (NoSuchFileException _) {
      // The folder has never had an object, or the object was deleted during the listing.
    }
  }

  @Override
  public void close() {
    // No file stays open between calls.
  }

  private Path fileOf(String name) {
    Path file = root.resolve(name).normalize();
    if (!file.startsWith(root)) {
      throw new IllegalArgumentException("the name " + name + " leads out of " + root);
    }
    return file;
  }

  private ArchiveException unusable(IOException e) {
    String message = "the archive's directory " + root + " cannot be used: " + e;
    String remedy =
        "Check that the directory is mounted, has free space, and belongs to the server's account.";
    // A FileSystemException concerns one path, so other files may be usable.
    return e instanceof FileSystemException
        ? ArchiveException.rejected(message, remedy)
        : ArchiveException.unavailable(message, remedy, e);
  }
}
