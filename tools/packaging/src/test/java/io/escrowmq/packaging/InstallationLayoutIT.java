package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The archive and the Debian package, installed by the account that runs the tests. */
final class InstallationLayoutIT {

  private static final String BEFORE = "0.0.9";
  private static final String SETTINGS = "conf/escrowmq.yaml";

  @TempDir private static Path directory;
  private static InstallationLayout installationLayout;
  private static Path archive;

  /** The unpacked archive of this version, with the plug-ins of its manual. */
  private static Path unpacked;

  @BeforeAll
  static void lay() throws Exception {
    SourceTree tree = SourceTree.at(Commands.tree());
    boolean listed =
        Stream.of("mq-server", "migration", "storage-check", "job-worker")
            .allMatch(program -> Files.exists(tree.target(program).resolve("bom.json")));
    if (!listed) {
      System.out.println("left out: InstallationIT needs a build without Maven's offline mode");
    }
    assumeTrue(listed, "no list of contents");
    installationLayout = InstallationLayout.create(tree, directory.resolve("installation"));
    archive = directory.resolve("escrowmq.tar.gz");
    TarArchive.write(installationLayout, "unpacked", archive);
    unpacked = unpack(tree.version());
    new DocumentedPlugins(unpacked, directory.resolve("plugin-sources")).install();
  }

  @Test
  void aTransactionCommitsThroughTheEngineOfTheManual(@TempDir Path data) throws Exception {
    assertThat(mq(Map.of(), "plugin", "list").printed())
        .containsPattern("engine +throwaway +.*/plugins/throwaway/throwaway.jar")
        .containsPattern("protocol +paper ")
        .containsPattern("engine +commitlog +built in");
    try (InstalledServer server =
        InstalledServer.start(
            unpacked.resolve("bin/mq"),
            "--storage",
            "throwaway",
            "--data",
            data.toString(),
            "--set",
            "paper.port=0")) {
      assertThat(server.ready()).contains("storage=throwaway", " paper=");
      server.send("orders", "k-1", "plugged in");
      assertThat(server.messages("orders", "k-1").toString()).contains("plugged in");
    }
  }

  @Test
  void anInstallationLoadsTheArchiveOfTheIgnitePlugin(@TempDir Path plugins) throws Exception {
    Path download = directory.resolve("plugin-ignite.tar.gz");
    TarArchive.write(
        InstallationLayout.createPlugin(
            installationLayout.tree(), "ignite", directory.resolve("ignite")),
        "ignite",
        download);
    Commands.succeed("tar", "-xzf", download.toString(), "-C", plugins.toString());

    assertThat(plugins.resolve("ignite/NOTICE")).isNotEmptyFile();
    assertThat(mq(Map.of("MQ_PLUGINS", plugins.toString()), "plugin", "list").printed())
        .containsPattern("engine +ignite +.*/ignite/storage-ignite.*[.]jar");
    assertThat(plugins.resolve("ignite/licenses/README.md"))
        .content()
        .contains("| ignite-client ")
        .doesNotContain("jdbi");
  }

  @Test
  void aBrokenPluginStopsTheStart(@TempDir Path plugins) throws Exception {
    Path jar = Files.createDirectory(plugins.resolve("broken")).resolve("broken.jar");
    Files.writeString(jar, "half a download");
    for (String command : List.of("server", "doctor")) {
      Commands.Run run = mq(Map.of("MQ_PLUGINS", plugins.toString()), command);
      assertThat(run.code()).isOne();
      assertThat(run.printed()).contains(jar.toString(), "intact copy").doesNotContain("\tat ");
    }
  }

  /** The suite Crash loads the plug-in in child processes. */
  @Test
  @Tag("campaign")
  void theEngineOfTheManualPassesTheStorageCheck() throws Exception {
    Commands.Run run =
        mq(
            Map.of(),
            "storage",
            "check",
            "--storage",
            "throwaway",
            "--report",
            directory.resolve("report.txt").toString());
    assertThat(run.code()).as(run.printed()).isZero();
    assertThat(run.printed()).containsPattern("Crash +[1-9]\\d* passed");
  }

  private static Commands.Run mq(Map<String, String> variables, String... arguments)
      throws Exception {
    Map<String, String> all = new HashMap<>(variables);
    all.putAll(Commands.java());
    all.put("MQ_FAST_START", "no");
    return Commands.run(
        all,
        Stream.concat(Stream.of(unpacked.resolve("bin/mq").toString()), Stream.of(arguments))
            .toArray(String[]::new));
  }

  @Test
  void everythingInsideIsListedWithItsLicence() throws IOException {
    String list = Files.readString(installationLayout.folder().resolve(BillOfMaterials.FILE));
    String licences = Files.readString(installationLayout.folder().resolve("licenses/README.md"));
    try (Stream<Path> jars = Files.list(installationLayout.folder().resolve("lib/lib"))) {
      assertThat(jars.map(jar -> jar.getFileName().toString().replaceFirst("-\\d.*", "")))
          .isNotEmpty()
          .allSatisfy(name -> {
            assertThat(list).contains("\"name\" : \"" + name + "\"");
            assertThat(licences).contains("| " + name + " ");
          });
    }
    assertThat(installationLayout.folder().resolve("licenses/Apache-2.0.txt")).isNotEmptyFile();
    assertThat(installationLayout.folder().resolve("NOTICE")).isNotEmptyFile();
    assertThat(licences).contains("The ANTLR Project", "BSD-3-Clause.txt");
    assertThat(installationLayout.folder().resolve("licenses/BSD-3-Clause.txt")).isNotEmptyFile();
  }

  @Test
  void theJobWorkerIsInstalledAndCalciteIsNotAmongTheServersLibraries() {
    Path folder = installationLayout.folder();
    assertThat(folder.resolve("lib/worker/job-worker.jar")).isNotEmptyFile();
    assertThat(folder.resolve("lib/worker/lib")).isDirectoryContaining("glob:**/calcite-core-*");
    assertThat(folder.resolve("lib/lib"))
        .isDirectoryNotContaining("glob:**/{calcite,escrowmq-sql}-*");
    assertThat(folder.resolve("licenses/README.md"))
        .content()
        .contains("| calcite-core ", "| re2j ");
  }

  @Test
  void whatRulesServersForTestsIsNotInstalled() throws IOException {
    Path server = installationLayout.folder().resolve("lib/mq-server.jar");
    try (JarFile jar = new JarFile(server.toFile())) {
      assertThat(jar.stream().map(JarEntry::getName))
          .contains("io/escrowmq/server/EscrowServer.class")
          .doesNotContain("io/escrowmq/server/testing/TestServers.class");
    }
  }

  @Test
  void theStorageCheckIsInstalledAndItsLibrariesAreNotTheServers() throws Exception {
    Path mq = installationLayout.folder().resolve("bin/mq");
    Commands.Run help = Commands.run(Commands.java(), mq.toString(), "storage", "check", "--help");
    assertThat(help.code()).isZero();
    // The help text lists the suites of the contract kit, so the kit must be installed.
    assertThat(help.printed()).contains("--url", "Atomicity");
    try (JarFile server =
        new JarFile(installationLayout.folder().resolve("lib/mq-server.jar").toFile())) {
      assertThat(server.getManifest().getMainAttributes().getValue("Class-Path"))
          .contains("storage-jdbc")
          .doesNotContain("junit", "assertj", "testkit", "storage-check");
    }
  }

  /**
   * Runs the previous version from its archive and upgrades it as the manual describes. Then
   * installs and upgrades the previous Debian package with the same data.
   */
  @Test
  @Tag("campaign")
  void anUpgradeKeepsDataAndSettings() throws Exception {
    Path root = directory.resolve("root");
    Path data = Files.createDirectories(root.resolve("var/lib/escrowmq"));
    upgradeArchive(data);
    assumeTrue(hasDpkg(), "no dpkg");

    install(root, debian(withoutPrograms()));
    Path mq = root.resolve("usr/bin/mq");
    assertThat(Commands.succeed(mq.toString(), "version")).isEqualTo("EscrowMQ " + BEFORE + "\n");
    Path settings = root.resolve("etc/escrowmq/escrowmq.yaml");
    String ours =
        Files.readString(settings).replace("\nescrowmq.data-dir: /var/lib/escrowmq\n", "\n")
            + "\nescrowmq.data-dir: "
            + data
            + "\nescrowmq.cluster.name: our-bank\n";
    Files.writeString(settings, ours);
    Path plugin = Files.createDirectory(root.resolve("usr/share/escrowmq/plugins/paper"));
    Files.copy(unpacked.resolve("plugins/paper/paper.jar"), plugin.resolve("paper.jar"));

    install(root, debian(installationLayout));
    assertThat(settings).hasContent(ours);
    assertThat(root.resolve("usr/share/bash-completion/completions/mq"))
        .content()
        .contains("mq completion bash");
    assertThat(root.resolve("usr/share/zsh/vendor-completions/_mq"))
        .content()
        .startsWith("#compdef");
    try (InstalledServer after = InstalledServer.start(mq, "--set", "paper.port=0")) {
      assertThat(after.ready()).contains("data=" + data, "version=", " paper=");
      assertThat(after.messages("orders", "k-1").toString()).contains("kept");
      assertThat(Commands.run(Commands.java(), mq.toString(), "cluster", "show").printed())
          .contains("our-bank");
    }
    dpkg(root, "--purge", "escrowmq");
    assertThat(mq).doesNotExist();
    assertThat(data.resolve("commitlog")).isNotEmptyDirectory();
  }

  /**
   * Unpacks the new version beside the old one, copies the old settings into it, and switches a
   * symbolic link.
   */
  private static void upgradeArchive(Path data) throws Exception {
    Path link = directory.resolve("escrowmq");
    Path mq = link.resolve("bin/mq");
    Path old = unpack(BEFORE);
    Files.writeString(old.resolve("lib/version"), BEFORE + "\nabc\n");
    Files.writeString(
        old.resolve(SETTINGS),
        "escrowmq.data-dir: " + data + "\nescrowmq.cluster.name: our-shop\n");
    Files.createSymbolicLink(link, old);
    assertThat(Commands.succeed(mq.toString(), "version")).isEqualTo("EscrowMQ " + BEFORE + "\n");
    try (InstalledServer before = InstalledServer.start(mq)) {
      before.send("orders", "k-1", "kept");
      assertThat(before.metrics()).containsAll(AlertsIT.metrics());
    }

    String version = installationLayout.tree().version();

    Files.copy(
        old.resolve(SETTINGS), unpacked.resolve(SETTINGS), StandardCopyOption.REPLACE_EXISTING);
    Files.delete(link);
    Files.createSymbolicLink(link, unpacked);
    assertThat(Commands.succeed(mq.toString(), "version")).isEqualTo("EscrowMQ " + version + "\n");
    try (InstalledServer after = InstalledServer.start(mq, "--set", "paper.enabled=false")) {
      assertThat(after.ready()).contains("data=" + data).doesNotContain(" paper=");
      assertThat(after.messages("orders", "k-1").toString()).contains("kept");
    }
  }

  private static Path unpack(String version) throws IOException, InterruptedException {
    Commands.succeed("tar", "-xzf", archive.toString(), "-C", directory.toString());
    return Files.move(directory.resolve("unpacked"), directory.resolve("escrowmq-" + version));
  }

  /**
   * Returns a layout of the previous version without jars, for a package whose server is never
   * started.
   */
  private static InstallationLayout withoutPrograms() throws IOException {
    Path folder = directory.resolve("without-programs");
    for (Path file : installationLayout.files()) {
      if (!file.startsWith("lib/lib")) {
        Files.createDirectories(folder.resolve(file).getParent());
        Files.copy(installationLayout.folder().resolve(file), folder.resolve(file));
      }
    }
    Files.writeString(folder.resolve("lib/version"), BEFORE + "\nabc\n");
    return new InstallationLayout(folder, installationLayout.tree().as(BEFORE));
  }

  private static Path debian(InstallationLayout installed) throws IOException {
    Path target = directory.resolve(installed.tree().version() + ".deb");
    DebianPackage.write(installed, directory.resolve("deb"), target);
    return target;
  }

  private static boolean hasDpkg() {
    boolean there = Files.isExecutable(Path.of("/usr/bin/dpkg"));
    if (!there) {
      System.out.println("left out: InstallationIT (the Debian package) needs dpkg");
    }
    return there;
  }

  private static void install(Path root, Path archive) throws IOException, InterruptedException {
    Path database = Files.createDirectories(root.resolve("var/lib/dpkg"));
    for (String folder : List.of("info", "updates", "triggers")) {
      Files.createDirectories(database.resolve(folder));
    }
    for (String file : List.of("status", "available")) {
      if (!Files.exists(database.resolve(file))) {
        Files.createFile(database.resolve(file));
      }
    }
    dpkg(root, "--install", archive.toString());
  }

  /**
   * Runs dpkg in a temporary root directory, without root privileges and without checking
   * dependencies.
   */
  private static void dpkg(Path root, String... action) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("/usr/bin/dpkg", "--root=" + root));
    command.addAll(List.of("--force-not-root", "--force-script-chrootless", "--force-depends"));
    command.addAll(List.of("--force-bad-path", "--force-unsafe-io", "--log=/dev/null"));
    command.add("--force-confold");
    command.addAll(List.of(action));
    Commands.succeed(command.toArray(String[]::new));
  }
}
