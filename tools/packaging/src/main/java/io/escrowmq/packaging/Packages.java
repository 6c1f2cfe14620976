package io.escrowmq.packaging;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.commons.codec.digest.DigestUtils;
import org.apache.commons.codec.digest.MessageDigestAlgorithms;
import org.apache.commons.io.FileUtils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The main class of {@code ./mq package}, which writes all installation packages. {@code help.txt}
 * describes the options.
 */
@Command(name = "./mq package")
public final class Packages implements Callable<Integer> {

  @Option(names = "--tree", hidden = true, description = "The source tree")
  private Path tree = Path.of("");

  @Option(names = "--version-name", paramLabel = "VERSION")
  private @Nullable String version;

  @Option(names = "--base", paramLabel = "TAR")
  private @Nullable Path base;

  @Option(names = "--no-image")
  private boolean noImage;

  @Option(names = "--libraries", hidden = true, description = "A Maven repository to pack")
  private @Nullable Path libraries;

  private Packages() {}

  public static void main(String[] args) {
    CommandLine line = new CommandLine(new Packages());
    line.setExecutionExceptionHandler((e, _, _) -> {
      System.err.println("mq: " + (e instanceof IOException ? e.getMessage() : e));
      return 1;
    });
    System.exit(line.execute(args));
  }

  @Override
  public Integer call() throws IOException {
    if (base != null && !Files.isReadable(base)) {
      throw new IOException("--base: " + base + " cannot be read");
    }
    SourceTree sources = SourceTree.at(tree.toAbsolutePath().normalize());
    if (version != null) {
      sources = sources.as(version);
    }
    Path target = sources.folder().resolve("target");
    Path scratch = target.resolve("dist-scratch");
    Path dist = target.resolve("dist");
    FileUtils.deleteDirectory(dist.toFile());
    Files.createDirectories(dist);
    InstallationLayout layout = InstallationLayout.create(sources, scratch.resolve("escrowmq"));
    String name = "escrowmq-" + sources.version();
    List<Path> written = new ArrayList<>();
    written.add(dist.resolve(name + ".tar.gz"));
    TarArchive.write(layout, name, written.getLast());
    written.add(dist.resolve("escrowmq_" + DebianPackage.version(sources) + "_all.deb"));
    DebianPackage.write(layout, scratch.resolve("deb"), written.getLast());
    if (!noImage) {
      written.add(dist.resolve(name + "-image.tar"));
      JavaRuntimeBuilder runtime = new JavaRuntimeBuilder(scratch.resolve("image"));
      Map<String, Path> system = new TreeMap<>();
      Path java = runtime.link();
      system.put(ContainerImage.RUNTIME, java);
      system.put(ContainerImage.START_CACHE, runtime.startCache(layout, java));
      if (base == null) {
        system.putAll(runtime.systemLibraries(layout));
      }
      ContainerImage.write(layout, base, system, scratch, written.getLast());
    }
    written.add(dist.resolve(name + "-chart.tgz"));
    HelmChart.write(sources, written.getLast());
    written.add(dist.resolve(name + "-plugin-ignite.tar.gz"));
    TarArchive.write(
        InstallationLayout.createPlugin(sources, "ignite", scratch.resolve("ignite")),
        "ignite",
        written.getLast());
    if (libraries != null) {
      InstallationLayout.addNotices(sources, libraries);
      written.add(dist.resolve(name + "-maven.tar.gz"));
      TarArchive.write(
          new InstallationLayout(libraries, sources), name + "-maven", written.getLast());
    }
    written.add(dist.resolve(name + "-" + BillOfMaterials.FILE));
    Files.copy(layout.folder().resolve(BillOfMaterials.FILE), written.getLast());
    Files.write(dist.resolve("SHA256SUMS"), sums(written));
    FileUtils.deleteDirectory(scratch.toFile());
    for (Path file : written) {
      System.out.printf(Locale.ROOT, "%6.1f MB  %s%n", Files.size(file) / 1e6, file);
    }
    return 0;
  }

  /** Returns checksum lines in the format of sha256sum. */
  private static List<String> sums(List<Path> files) throws IOException {
    List<String> lines = new ArrayList<>();
    for (Path file : files) {
      String sum = new DigestUtils(MessageDigestAlgorithms.SHA_256).digestAsHex(file);
      lines.add(sum + "  " + file.getFileName());
    }
    return lines;
  }
}
