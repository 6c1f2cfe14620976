package io.escrowmq.packaging;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Date;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorOutputStream;

/**
 * Writes the Helm chart as an archive, with the project's version and the Prometheus alert rules.
 * Does not need Helm to be installed.
 */
final class HelmChart {

  private static final String PLACEHOLDER_VERSION = "0.0.0";

  private HelmChart() {}

  static void write(SourceTree tree, Path target) throws IOException {
    try (OutputStream out = Files.newOutputStream(target);
        TarArchiveOutputStream tar =
            new TarArchiveOutputStream(new GzipCompressorOutputStream(out))) {
      for (Map.Entry<String, String> file : files(tree).entrySet()) {
        byte[] content = file.getValue().getBytes(StandardCharsets.UTF_8);
        TarArchiveEntry entry = new TarArchiveEntry("escrowmq/" + file.getKey());
        entry.setSize(content.length);
        entry.setModTime(Date.from(tree.time()));
        entry.setNames("root", "root");
        tar.putArchiveEntry(entry);
        tar.write(content);
        tar.closeArchiveEntry();
      }
    }
  }

  /** Returns the content of each file by its path in the chart. */
  private static Map<String, String> files(SourceTree tree) throws IOException {
    Path sources = tree.folder().resolve("tools/packaging/src/main");
    Path chart = sources.resolve("helm");
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(chart)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        files.put(chart.relativize(file).toString(), Files.readString(file));
      }
    }
    files.computeIfPresent(
        "Chart.yaml", (_, text) -> text.replace(PLACEHOLDER_VERSION, tree.version()));
    files.put(
        "alerts.yaml",
        Files.readString(sources.resolve("dist/conf/prometheus/escrowmq-alerts.yaml")));
    files.put("NOTICE", Files.readString(tree.folder().resolve("NOTICE")));
    return files;
  }
}
