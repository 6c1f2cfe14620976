package io.escrowmq.commandline.machine;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Finds the process that listens on a local port, from {@code /proc} on Linux (proc_pid_net(5)).
 * Finds nothing on other systems.
 */
public final class PortOwner {

  private static final Path PROC = Path.of("/proc");
  private static final String LISTENS = "0A";

  private PortOwner() {}

  /**
   * Describes the process that listens on the port, or at least that process's account. Empty if
   * neither is known.
   */
  public static Optional<String> of(int port) {
    String wanted = String.format(Locale.ROOT, ":%04X", port);
    for (String table : List.of("tcp", "tcp6")) {
      try {
        for (String line : Files.readAllLines(PROC.resolve("net").resolve(table))) {
          List<String> fields = List.of(line.strip().split("\\s+", -1));
          if (fields.size() > 9
              && fields.get(3).equals(LISTENS)
              && fields.get(1).endsWith(wanted)) {
            return Optional.of(
                process(fields.get(9)).orElse("a process of the account " + fields.get(7)));
          }
        }
      } catch (IOException e) {
        return Optional.empty(); // not Linux
      }
    }
    return Optional.empty();
  }

  private static Optional<String> process(String socket) {
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
      for (Path process : processes) {
        if (holds(process.resolve("fd"), "socket:[" + socket + "]")) {
          return Optional.of(describe(Long.parseLong(process.getFileName().toString())));
        }
      }
    } catch (IOException e) {
      return Optional.empty();
    }
    return Optional.empty();
  }

  private static boolean holds(Path descriptors, String wanted) {
    try (DirectoryStream<Path> all = Files.newDirectoryStream(descriptors)) {
      for (Path descriptor : all) {
        if (Files.isSymbolicLink(descriptor)
            && Files.readSymbolicLink(descriptor).toString().equals(wanted)) {
          return true;
        }
      }
    } catch (IOException e) {
      return false; // the process belongs to another account or has just exited
    }
    return false;
  }

  /** Describes a process without its arguments, which may contain secrets. */
  private static String describe(long pid) {
    String program =
        ProcessHandle.of(pid)
            .flatMap(process -> process.info().command())
            .orElse("unknown program");
    return "process " + pid + " (" + program + ")";
  }
}
