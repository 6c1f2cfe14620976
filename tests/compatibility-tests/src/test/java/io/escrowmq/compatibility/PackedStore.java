package io.escrowmq.compatibility;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/** A folder in one small file. */
final class PackedStore {
  private static final String REMEMBERED = "remembered.properties";

  private PackedStore() {}

  static void pack(Path folder, Path file) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.walk(folder)) {
      files = all.filter(Files::isRegularFile).sorted().toList();
    }
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
      zip.setLevel(Deflater.BEST_COMPRESSION);
      for (Path each : files) {
        zip.putNextEntry(new ZipEntry(folder.relativize(each).toString()));
        Files.copy(each, zip);
      }
    }
  }

  static void unpack(Path file, Path folder) {
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path target = folder.resolve(entry.getName());
        Files.createDirectories(target.getParent());
        copy(zip, target);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot unpack " + file, e);
    }
  }

  private static void copy(InputStream in, Path target) throws IOException {
    try (OutputStream out = Files.newOutputStream(target)) {
      in.transferTo(out);
    }
  }

  /** Returns the folder with the report and the remembered values of a shard. */
  static Path notesOf(Path folder, int shard) {
    return shard == 0 ? folder : folder.resolve("shard-" + shard);
  }

  static void remember(Path notes, Properties values) throws IOException {
    try (Writer out = Files.newBufferedWriter(Files.createDirectories(notes).resolve(REMEMBERED))) {
      values.store(out, null);
    }
  }

  static Properties remembered(Path notes) throws IOException {
    Properties values = new Properties();
    try (Reader in = Files.newBufferedReader(notes.resolve(REMEMBERED))) {
      values.load(in);
    }
    return values;
  }
}
