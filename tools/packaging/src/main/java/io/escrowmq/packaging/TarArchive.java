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

/**
 * Writes an installation as a reproducible {@code .tar.gz}: the same files always produce the same
 * bytes.
 */
final class TarArchive {

  private static final int PROGRAM = 0755;
  private static final int TEXT = 0644;
  private static final int SETTINGS = 0640;

  private TarArchive() {}

  /** Writes the archive, which contains one top-level folder with the given name. */
  static void write(InstallationLayout layout, String name, Path target) throws IOException {
    GzipParameters gzip = new GzipParameters();
    // Compression is off, because different zlib versions produce different output, and the
    // contents are mostly jars, which are already compressed.
    gzip.setCompressionLevel(Deflater.NO_COMPRESSION);
    try (OutputStream file = new BufferedOutputStream(Files.newOutputStream(target));
        TarArchiveOutputStream tar =
            new TarArchiveOutputStream(new GzipCompressorOutputStream(file, gzip))) {
      tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
      for (Path path : layout.files()) {
        Path source = layout.folder().resolve(path);
        TarArchiveEntry entry = new TarArchiveEntry(name + "/" + path);
        entry.setSize(Files.size(source));
        entry.setMode(mode(path));
        entry.setModTime(Date.from(layout.tree().time()));
        entry.setIds(0, 0);
        entry.setNames("root", "root");
        tar.putArchiveEntry(entry);
        Files.copy(source, tar);
        tar.closeArchiveEntry();
      }
    }
  }

  private static int mode(Path path) {
    if (InstallationLayout.isSettings(path)) {
      return SETTINGS;
    }
    return InstallationLayout.isProgram(path) ? PROGRAM : TEXT;
  }
}
