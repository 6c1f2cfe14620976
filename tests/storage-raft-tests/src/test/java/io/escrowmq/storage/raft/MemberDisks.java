package io.escrowmq.storage.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;

/**
 * A file system in memory for each member, which can run full, and whose syncs can be slow. Needs
 * Linux, root and strace.
 */
final class MemberDisks implements AutoCloseable {

  private static final String SIZE = "2g";
  private static final Duration SYNC = Duration.ofMillis(500);
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  private final List<Path> disks = new ArrayList<>();
  private final Map<Integer, Process> slow = new HashMap<>();

  /** Unmounts the disks if the test's JVM is terminated. */
  private final Thread emergency = Thread.ofPlatform().unstarted(this::unmount);

  /** Mounts a disk in each member's folder, or skips the calling test if that is not possible. */
  MemberDisks(Path folder, int members) throws IOException, InterruptedException {
    for (int member = 0; member < members; member++) {
      Path disk = Files.createDirectory(MemberMain.folderOf(folder, member));
      if (!run("mount", "-t", "tmpfs", "-o", "size=" + SIZE, "tmpfs", disk.toString())) {
        System.out.println("left out: KillIT (faults of replicated servers) needs root, to mount");
        Assumptions.abort("needs the right to mount");
      }
      disks.add(disk);
    }
    Runtime.getRuntime().addShutdownHook(emergency);
  }

  /** Fills the member's disk completely. */
  void fill(int member) {
    File disk = disks.get(member).toFile();
    Awaitility.await("disk " + member + " to be full") // The member keeps writing meanwhile.
        .atMost(AWAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> resize(member, (disk.getTotalSpace() - disk.getFreeSpace()) / 1024 + "k"));
  }

  /** Frees the space that {@link #fill} has used. */
  void free(int member) throws IOException, InterruptedException {
    if (!resize(member, SIZE)) {
      throw new IOException("disk " + member + " stays full");
    }
  }

  private boolean resize(int member, String size) throws IOException, InterruptedException {
    return run("mount", "-o", "remount,size=" + size, disks.get(member).toString());
  }

  /** Each sync of the member's process takes half a second more. */
  void slow(int member, long pid) throws IOException {
    Process strace =
        new ProcessBuilder(
                "strace",
                "-f",
                "-p",
                Long.toString(pid),
                "-o",
                "/dev/null",
                "-e",
                "trace=fsync,fdatasync",
                "-e",
                "inject=fsync,fdatasync:delay_enter="
                    + TimeUnit.MILLISECONDS.toMicros(SYNC.toMillis()))
            .redirectErrorStream(true)
            .start();
    slow.put(member, strace);
    String said = strace.inputReader(UTF_8).readLine();
    if (said == null || !said.contains("attached")) {
      throw new IOException("strace does not slow member " + member + " down: " + said);
    }
  }

  /** Ends the delay of the member's syncs. */
  void hurry(int member) throws InterruptedException {
    Process strace = slow.remove(member);
    if (strace != null) {
      strace.destroy();
      int _ = strace.waitFor();
    }
  }

  @Override
  public void close() throws InterruptedException {
    for (int member = 0; member < disks.size(); member++) {
      hurry(member);
    }
    unmount();
    Runtime.getRuntime().removeShutdownHook(emergency);
  }

  private void unmount() {
    for (Path disk : disks) {
      try {
        boolean _ = run("umount", "-l", disk.toString());
      } catch (IOException e) {
        System.err.println("cannot unmount " + disk + ": " + e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    return new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor()
        == 0;
  }
}
