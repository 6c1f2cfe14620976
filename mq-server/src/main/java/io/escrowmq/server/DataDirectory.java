package io.escrowmq.server;

import io.escrowmq.node.EscrowNode;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.node.SystemdRemedies;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import io.escrowmq.server.files.ScratchFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the server's data directory: checks it before anything is opened in it, and denies
 * access to the machine's other accounts, which could otherwise read messages and users' secrets.
 */
public final class DataDirectory {

  /**
   * The file in which the SQL worker records which jobs are computing at the moment, so that the
   * server can attribute a crash or a hang to a job.
   */
  public static final String JOB_TIME_SLICES = "job-time-slices";

  private static final Logger log = LoggerFactory.getLogger(DataDirectory.class);

  private static final String LOGS = "logs";

  private DataDirectory() {}

  /**
   * Creates the directory if it is missing and verifies that files can be created in it.
   *
   * @param engine the name of the storage engine, whose store is in a subdirectory of that name
   * @throws NodeStartException if the directory is not writable
   */
  static void prepare(Path directory, String engine) {
    try {
      OwnerOnlyPermissions.create(directory);
      Files.delete(Files.createTempFile(directory, ".probe", ""));
      if (EndpointsFile.owner(directory).isEmpty()) {
        EndpointsFile.remove(directory); // stale file of a killed process
      }
      restrictAccess(directory, engine);
      ScratchFolder.useForNativeLibraries(directory);
    } catch (IOException e) {
      throw new NodeStartException(
          "The data directory is not writable",
          directory.toAbsolutePath().normalize().toString(),
          e.toString(),
          e.toString().contains(SystemdRemedies.READ_ONLY)
              ? SystemdRemedies.writeAccessRemedy(directory.toAbsolutePath().normalize())
              : "Give this user write permission on the directory, or choose another"
                  + " directory with --escrowmq.data-dir=<directory>.",
          e);
    }
  }

  /**
   * Restricts the data directory to its owner. If the directory also contains files that the server
   * did not create, or its permissions cannot be changed, only the subdirectories of the store and
   * the logs are restricted.
   */
  private static void restrictAccess(Path directory, String engine) throws IOException {
    List<String> engines = EscrowNode.engines();
    if (hasOnlyServerFiles(directory, engines) && tryRestrictToOwner(directory)) {
      return;
    }
    Path store = directory.resolve(engine);
    if (engines.contains(engine)) {
      OwnerOnlyPermissions.create(store);
      if (!tryRestrictToOwner(store)) {
        log.warn(
            "{}: cannot restrict the permissions, so other accounts on this machine can read"
                + " the stored messages",
            store);
      }
    }
    Path logs = directory.resolve(LOGS);
    if (Files.isDirectory(logs)) {
      boolean _ = tryRestrictToOwner(logs);
    }
  }

  private static boolean hasOnlyServerFiles(Path directory, List<String> engines)
      throws IOException {
    Set<String> serverFiles =
        Set.of(
            EndpointsFile.NAME,
            EndpointsFile.NAME + ".tmp",
            LOGS,
            ScratchFolder.NAME,
            JOB_TIME_SLICES,
            "backups", // the default backup directory of earlier releases
            "lost+found");
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .allMatch(name -> serverFiles.contains(name) || engines.contains(name));
    }
  }

  /**
   * Removes the permissions of other accounts. Returns false if this account may not change the
   * permissions, as is common on volumes that another account owns.
   */
  private static boolean tryRestrictToOwner(Path directory) throws IOException {
    if (OwnerOnlyPermissions.permissionsOfOthers(directory).isEmpty()) {
      return true;
    }
    String before = PosixFilePermissions.toString(Files.getPosixFilePermissions(directory));
    try {
      OwnerOnlyPermissions.restrictToOwner(directory);
    } catch (IOException e) {
      log.debug("cannot change the permissions of {}, which remain {}", directory, before, e);
      return false;
    }
    log.info(
        "{}: permissions {} changed to rwx------, only this account can read it",
        directory,
        before);
    return true;
  }
}
