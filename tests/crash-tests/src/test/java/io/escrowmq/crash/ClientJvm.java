package io.escrowmq.crash;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the commands for client processes on the test's class path. Campaigns start hundreds of
 * them, so the first processes of a main class list their classes, and the others share a CDS
 * archive of those classes. An AOT cache would need a process that exits without being killed.
 * Thread-safe.
 */
public final class ClientJvm {
  private static final int LISTING_STARTS = 8;
  private static final List<String> JAVA =
      List.of(
          Path.of(System.getProperty("java.home"), "bin", "java").toString(),
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC");

  // An archive's class path has only jars, and must be a prefix of the process's class path.
  private static final String JARS = classPath(File::isFile);
  private static final String CLASS_PATH = JARS + File.pathSeparator + classPath(File::isDirectory);

  private static final Map<Class<?>, List<File>> CLASS_LISTS = new HashMap<>();
  private static final Map<Class<?>, Path> ARCHIVES = new HashMap<>();

  private ClientJvm() {}

  /** Returns the command for one process. */
  public static ProcessBuilder command(List<String> jvmOptions, Class<?> main, String... arguments)
      throws IOException {
    List<String> command = new ArrayList<>(JAVA);
    command.addAll(jvmOptions);
    command.addAll(List.of(sharingOption(main), "-cp", CLASS_PATH, main.getName()));
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command);
  }

  private static synchronized String sharingOption(Class<?> main) throws IOException {
    List<File> lists = CLASS_LISTS.computeIfAbsent(main, _ -> new ArrayList<>());
    if (lists.size() < LISTING_STARTS) {
      lists.add(temporaryFile(".classes").toFile());
      return "-XX:DumpLoadedClassList=" + lists.getLast();
    }
    if (!ARCHIVES.containsKey(main)) {
      ARCHIVES.put(main, dump(Collections.max(lists, Comparator.comparingLong(File::length))));
    }
    return "-XX:SharedArchiveFile=" + ARCHIVES.get(main);
  }

  private static Path dump(File classList) throws IOException {
    // The list's process may have been killed in mid-line, or may still be writing.
    String text = Files.readString(classList.toPath());
    Path wholeLines =
        Files.writeString(temporaryFile(".classes"), text.substring(0, text.lastIndexOf('\n') + 1));
    Path archive = temporaryFile(".jsa");
    Path log = temporaryFile(".log");
    List<String> command = new ArrayList<>(JAVA);
    command.addAll(List.of("-Xshare:dump", "-XX:SharedClassListFile=" + wholeLines));
    command.addAll(List.of("-XX:SharedArchiveFile=" + archive, "-cp", JARS));
    Process dump =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    if (dump.onExit().join().exitValue() != 0) {
      throw new IOException("cannot create the class archive:\n" + Files.readString(log));
    }
    return archive;
  }

  private static Path temporaryFile(String suffix) throws IOException {
    Path file = Files.createTempFile("escrowmq-client-", suffix);
    file.toFile().deleteOnExit();
    return file;
  }

  private static String classPath(Predicate<File> kind) {
    String entries =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    return Stream.of(entries.split(File.pathSeparator, -1))
        .filter(entry -> !entry.isEmpty() && kind.test(new File(entry)))
        .collect(Collectors.joining(File.pathSeparator));
  }
}
