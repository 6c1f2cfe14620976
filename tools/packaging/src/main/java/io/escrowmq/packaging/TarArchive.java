package io.escrowmq.packaging;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Date;
import java.util.zip.Deflater;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipParameters;

/** An installation as {@code .tar.gz}; the same files make the same bytes, whenever and by whom. */
final class TarArchive {

  private static final int PROGRAM = 0755;
  private static final int TEXT = 0644;
  private static final int SETTINGS = 0640;

  private TarArchive() {}

  /** The name is that of the one folder in it. */
  static void write(Installation installation, String name, Path target) throws IOException {
    GzipParameters gzip = new GzipParameters();
    // Nearly all of it are jars, which are compressed; and no two versions of zlib make the same of
    // it.
    gzip.setCompressionLevel(Deflater.NO_COMPRESSION);
    try (OutputStream file = new BufferedOutputStream(Files.newOutputStream(target));
        TarArchiveOutputStream tar =
            new TarArchiveOutputStream(new GzipCompressorOutputStream(file, gzip))) {
      tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
      for (Path path : installation.files()) {
        Path source = installation.folder().resolve(path);
        TarArchiveEntry entry = new TarArchiveEntry(name + "/" + path);
        entry.setSize(Files.size(source));
        entry.setMode(mode(path));
        entry.setModTime(Date.from(installation.tree().time()));
        entry.setIds(0, 0);
        entry.setNames("root", "root");
        tar.putArchiveEntry(entry);
        Files.copy(source, tar);
        tar.closeArchiveEntry();
      }
    }
  }

  private static int mode(Path path) {
    if (Installation.isSettings(path)) {
      return SETTINGS;
    }
    return Installation.isProgram(path) ? PROGRAM : TEXT;
  }
}
