package io.escrowmq.packaging;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.vafer.jdeb.Console;
import org.vafer.jdeb.DataProducer;
import org.vafer.jdeb.DebMaker;
import org.vafer.jdeb.PackagingException;
import org.vafer.jdeb.mapping.Mapper;
import org.vafer.jdeb.mapping.PermMapper;
import org.vafer.jdeb.producers.DataProducerFile;
import org.vafer.jdeb.producers.DataProducerLink;
import org.vafer.jdeb.utils.MapVariableResolver;

/**
 * Writes an installation as a {@code .deb}, with programs in /usr, settings in /etc and data in
 * /var/lib.
 */
final class DebianPackage {

  private static final String HOME = "/usr/share/escrowmq";
  private static final String SETTINGS = "/etc/escrowmq";
  private static final String UNIT = "systemd/escrowmq.service";
  private static final String DATA_DIR = "#escrowmq.data-dir: ./data";

  private final InstallationLayout layout;
  private final List<DataProducer> files = new ArrayList<>();
  private final List<DataProducer> settings = new ArrayList<>();

  private DebianPackage(InstallationLayout layout) {
    this.layout = layout;
  }

  /** Returns the version in Debian's form, in which a snapshot sorts before its release. */
  static String version(SourceTree tree) {
    return tree.version().replace("-", "~");
  }

  /**
   * Writes the package. The settings file and the systemd unit need Debian's paths; their adapted
   * copies are written to {@code scratch}.
   */
  static void write(InstallationLayout layout, Path scratch, Path target) throws IOException {
    DebianPackage debian = new DebianPackage(layout);
    Files.createDirectories(scratch);
    debian.addFiles(scratch);
    // The links are relative, so that they also work if the package is unpacked below a directory
    // other than /.
    debian.link("/usr/bin/mq", "../share/escrowmq/bin/mq");
    debian.link(HOME + "/conf", "../../../etc/escrowmq");
    debian.link(HOME + "/cache", "../../../var/cache/escrowmq");
    debian.link("/usr/share/bash-completion/completions/mq", "../../escrowmq/completion/mq.bash");
    debian.link("/usr/share/zsh/vendor-completions/_mq", "../../escrowmq/completion/_mq");
    debian.write(target);
  }

  private void addFiles(Path scratch) throws IOException {
    for (Path path : layout.files()) {
      Path source = layout.folder().resolve(path);
      if (path.endsWith("escrowmq.yaml")) {
        settings.add(file(ownDataDirectory(source, scratch), SETTINGS + "/escrowmq.yaml", "640"));
      } else if (path.startsWith("conf")) {
        settings.add(file(source, SETTINGS + "/" + Path.of("conf").relativize(path), "644"));
      } else if (path.toString().equals(UNIT)) {
        files.add(file(unit(source, scratch), "/usr/lib/systemd/system/escrowmq.service", "644"));
      } else if (path.toString().equals("LICENSE")) {
        files.add(file(source, "/usr/share/doc/escrowmq/copyright", "644"));
      } else {
        files.add(
            file(source, HOME + "/" + path, InstallationLayout.isProgram(path) ? "755" : "644"));
      }
    }
    files.addAll(settings);
  }

  /**
   * Writes a copy of the settings file in which the data directory is /var/lib/escrowmq, and
   * returns the copy's path.
   */
  private static Path ownDataDirectory(Path source, Path scratch) throws IOException {
    String text = Files.readString(source);
    if (!text.contains(DATA_DIR)) {
      throw new IOException(source + " has no line '" + DATA_DIR + "'");
    }
    return Files.writeString(
        scratch.resolve("escrowmq.yaml"),
        text.replace(DATA_DIR, "escrowmq.data-dir: /var/lib/escrowmq"));
  }

  private static Path unit(Path source, Path scratch) throws IOException {
    return Files.writeString(
        scratch.resolve("escrowmq.service"),
        Files.readString(source)
            .replace("/opt/escrowmq", HOME)
            // The default backup directory is a sibling of the data directory.
            .replace("StateDirectory=escrowmq", "StateDirectory=escrowmq escrowmq-backups"));
  }

  private static DataProducer file(Path source, String place, String mode) {
    Mapper permissions = new PermMapper(0, 0, "root", "root", mode, "755", 0, null);
    return new DataProducerFile(source.toFile(), place, null, null, new Mapper[] {permissions});
  }

  private void link(String place, String target) {
    files.add(new DataProducerLink(place, target, true, null, null, null));
  }

  private void write(Path target) throws IOException {
    SourceTree tree = layout.tree();
    File control = tree.folder().resolve("tools/packaging/src/main/deb").toFile();
    DebMaker maker = new DebMaker(new WarningsOnlyConsole(), files, settings);
    maker.setDeb(target.toFile());
    maker.setControl(control);
    maker.setResolver(new MapVariableResolver(Map.of("version", version(tree))));
    maker.setCompression("none"); // the contents are mostly jars, which are already compressed
    maker.setOutputTimestampMs(tree.time().toEpochMilli());
    try {
      maker.validate();
      maker.makeDeb();
    } catch (PackagingException e) {
      throw new IOException("the Debian package cannot be written: " + e.getMessage(), e);
    }
  }

  /** Suppresses the library's per-file messages and prints only warnings. */
  private static final class WarningsOnlyConsole implements Console {

    @Override
    public void debug(String message) {}

    @Override
    public void info(String message) {}

    @Override
    public void warn(String message) {
      System.err.println(message);
    }
  }
}
