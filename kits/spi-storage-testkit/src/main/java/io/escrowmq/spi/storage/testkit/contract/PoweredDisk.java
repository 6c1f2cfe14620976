package io.escrowmq.spi.storage.testkit.contract;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * A file system on a disk whose power can be cut. Needs Linux, root and loop devices.
 *
 * <p>Two file systems are nested. A file in memory ({@code image}) is loop-mounted as the outer
 * file system, the <i>shell</i>. The only file in the shell, {@code volume}, is loop-mounted again
 * and holds the store. The page cache of {@code volume} acts as the write cache of the disk: data
 * that the inner file system writes stays there until that file system requests a flush, which the
 * loop device turns into a sync of {@code volume}. Only then is the data in the image. A cut shuts
 * the shell down ({@code EXT4_IOC_SHUTDOWN} without a flush): all unsynced data is lost, including
 * data that a file system considered written, and all further access fails. Mounting the image
 * again simulates the reboot.
 *
 * <p>Between two cuts, a {@link RandomWriteback} simulates real caches, parts of which reach the
 * disk in any order. Not thread-safe, but {@link #cutPower} and {@link RandomWriteback} may
 * overlap.
 */
final class PoweredDisk implements AutoCloseable {

  private static final String FILE_SYSTEM =
      System.getProperty("escrowmq.power.file-system", "ext4");

  /** The log of XFS takes 64 MB. */
  private static final int VOLUME_MB = FILE_SYSTEM.equals("xfs") ? 448 : 384;

  private static final int SHELL_MB = VOLUME_MB + 40;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Path home;
  private final Path image;
  private final Path shell;
  private final Path root;
  private final Thread shutdownHook;

  private PoweredDisk(Path home, Runnable killUsers) {
    this.home = home;
    this.shutdownHook = Thread.ofPlatform().unstarted(() -> cleanUpOnShutdown(killUsers));
    this.image = home.resolve("image");
    this.shell = home.resolve("shell");
    this.root = home.resolve("root");
  }

  /**
   * Creates, formats and mounts a new disk.
   *
   * @param killUsers kills the processes that use the disk if this JVM exits before {@link #close}
   */
  static PoweredDisk create(Runnable killUsers) throws IOException {
    Path memory = Path.of(System.getProperty("escrowmq.power.directory", "/dev/shm"));
    check(memory);
    PoweredDisk disk =
        new PoweredDisk(Files.createTempDirectory(memory, "escrowmq-power-"), killUsers);
    boolean complete = false;
    try {
      Runtime.getRuntime().addShutdownHook(disk.shutdownHook);
      disk.format();
      disk.mountVolume();
      complete = true;
      return disk;
    } finally {
      if (!complete) {
        disk.close();
      }
    }
  }

  private static void check(Path memory) throws IOException {
    boolean root = "root".equals(System.getProperty("user.name"));
    if (!root || !Files.exists(Path.of("/dev/loop-control")) || !Files.isWritable(memory)) {
      throw new IOException(
          "power cuts need Linux, root, loop devices (/dev/loop-control) and "
              + (SHELL_MB * 2 + 200)
              + " MB of memory in "
              + memory
              + ": run this test as root on a machine or in a container that may mount file"
              + " systems (docker run --privileged); to use another directory, set"
              + " -Descrowmq.power.directory=");
    }
  }

  /** Returns the directory in which the store can be placed. */
  Path root() {
    return root;
  }

  /** Returns the file whose page cache acts as the write cache of the disk. */
  Path volume() {
    return shell.resolve("volume");
  }

  /**
   * Cuts the power, so that all unsynced data is lost. Every process that uses the file system
   * fails afterwards, and must be terminated before {@link #restorePower}.
   */
  void cutPower() throws IOException {
    SystemCalls.shutDown(shell);
  }

  /** Simulates a reboot: the image is mounted, and the inner file system replays its journal. */
  void restorePower() throws IOException {
    unmount();
    mountShell();
    mountVolume();
  }

  /** Creates an empty file system again. The previous data remains in the unused blocks. */
  void reformat() throws IOException {
    unmount(root);
    formatVolume();
    mountVolume();
  }

  /** Unmounts the disk, whether or not the power was cut, and deletes all of its data. */
  @Override
  public void close() throws IOException {
    unmount();
    for (Path file : List.of(image, shell, root, home)) {
      Files.deleteIfExists(file);
    }
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }

  /** Kills the processes and removes the mounts if the JVM shuts down in the middle of a test. */
  private void cleanUpOnShutdown(Runnable killUsers) {
    try {
      killUsers.run();
      // Delete the image first, so that the test, which is still running, cannot mount the image
      // again.
      Files.deleteIfExists(image);
      for (Path mounted : List.of(root, shell)) {
        while (isMounted(mounted) && status("umount", "-l", mounted.toString()) == 0) {
          // Repeat until nothing is mounted, because the test thread may have mounted the disk
          // again meanwhile.
        }
      }
      for (Path file : List.of(shell, root, home)) {
        Files.deleteIfExists(file);
      }
    } catch (IOException | RuntimeException e) {
      System.err.println("cannot remove " + home + ": " + e);
    }
  }

  private void format() throws IOException {
    Files.createDirectory(shell);
    Files.createDirectory(root);
    try (FileChannel file =
        FileChannel.open(image, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      file.write(ByteBuffer.allocate(1), SHELL_MB * 1024L * 1024 - 1);
    }
    run("mkfs.ext4", "-q", "-F", "-m", "0", "-O", "^has_journal", image.toString());
    mountShell();
    // The volume is filled with zeros in advance, so that a sync of the volume changes only data.
    ByteBuffer zeros = ByteBuffer.allocate(1024 * 1024);
    try (FileChannel file =
        FileChannel.open(volume(), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (int i = 0; i < VOLUME_MB; i++) {
        file.write(zeros.rewind());
      }
    }
    formatVolume();
  }

  private void formatVolume() throws IOException {
    switch (FILE_SYSTEM) {
      case "ext4" ->
          run("mkfs.ext4", "-q", "-F", "-m", "0", "-E", "nodiscard", volume().toString());
      case "xfs" -> run("mkfs.xfs", "-q", "-f", "-K", volume().toString());
      default ->
          throw new IOException(
              "escrowmq.power.file-system is " + FILE_SYSTEM + "; choose ext4 or xfs");
    }
    SystemCalls.syncFileSystem(shell);
  }

  private void mountShell() throws IOException {
    run("mount", "-t", "ext4", "-o", "loop,noatime", image.toString(), shell.toString());
  }

  private void mountVolume() throws IOException {
    run("mount", "-t", FILE_SYSTEM, "-o", "loop", volume().toString(), root.toString());
  }

  private void unmount() {
    unmount(root);
    unmount(shell);
  }

  /** Unmounts the directory. Retries, because a killed process may take a moment to exit. */
  private static void unmount(Path mounted) {
    Awaitility.await("unmounting " + mounted)
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> !isMounted(mounted) || status("umount", mounted.toString()) == 0);
  }

  private static boolean isMounted(Path directory) throws IOException {
    return Files.readAllLines(Path.of("/proc/mounts")).stream()
        .anyMatch(line -> line.split(" ", -1)[1].equals(directory.toString()));
  }

  private static void run(String... command) throws IOException {
    int status = status(command);
    if (status != 0) {
      throw new IOException(
          String.join(" ", command)
              + " failed with status "
              + status
              + "; its output is above. Power cuts need root, e2fsprogs and free loop devices.");
    }
  }

  private static int status(String... command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      String commandOutput = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        process.destroyForcibly();
        return -1;
      }
      if (process.exitValue() != 0 && !commandOutput.contains("busy")) {
        System.out.println(commandOutput);
      }
      return process.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted during " + String.join(" ", command), e);
    }
  }
}
