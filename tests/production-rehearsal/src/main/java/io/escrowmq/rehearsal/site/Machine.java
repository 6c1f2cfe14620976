package io.escrowmq.rehearsal.site;

import static io.escrowmq.rehearsal.site.Checks.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ClassPathResource;

/**
 * A machine of the guide: a loopback address, and a directory that is its root, home and working
 * directory.
 */
public final class Machine implements AutoCloseable {
  static final String OWN_ACCOUNT = System.getProperty("user.name");

  private final Path root;
  private final String account;
  private final String address;
  private final Substitutions substitutions;
  private final SecretStore secrets;
  private final Map<String, String> variables = new HashMap<>();
  private final Set<Process> shells = ConcurrentHashMap.newKeySet();
  private final Manual manual;
  private @Nullable Path pidFile;
  private boolean closed;

  /** The exit code of a script, and its standard output and error. */
  public record Result(int exitCode, String output) {}

  Machine(
      Path root, String account, Manual manual, Substitutions substitutions, SecretStore secrets)
      throws IOException {
    this.root = root;
    this.account = account;
    this.address = substitutions.address(name());
    this.manual = manual;
    this.substitutions = substitutions;
    this.secrets = secrets;
    variables.put("HOME", root.toString());
    variables.put("LC_ALL", "C.UTF-8");
    variables.put("PATH", path("bin") + ":" + System.getenv("PATH"));
    createDirectories(path("bin"));
  }

  public String name() {
    return String.valueOf(root.getFileName());
  }

  public String address() {
    return address;
  }

  /** Returns the real location of a path on this machine. */
  public Path path(String path) {
    return Path.of(root.toString(), path);
  }

  /**
   * Performs a step of the manual: appends its files, runs its scripts, and returns their output.
   */
  public String follow(String step) throws IOException, InterruptedException {
    StringBuilder output = new StringBuilder();
    for (Manual.Block block : manual.step(step)) {
      Progress.print(name() + ": " + step + " (" + block.source() + ")");
      String text = substitutions.apply(block.text(), address, root);
      if (block.isScript()) {
        output.append(outputOf(block.source(), attempt(text)));
      } else {
        Path file = path(block.file());
        write(block.file(), Files.exists(file) ? Files.readString(file) + text : text);
      }
    }
    return output.toString();
  }

  /** Returns the application settings in a step of the manual. */
  public Map<String, String> properties(String step) throws IOException {
    Properties properties = new Properties();
    for (Manual.Block block : manual.step(step)) {
      properties.load(new StringReader(substitutions.apply(block.text(), address, root)));
    }
    return properties.stringPropertyNames().stream()
        .collect(Collectors.toMap(key -> key, properties::getProperty));
  }

  /** Runs a script of the rehearsal itself, which must succeed, and returns its output. */
  public String run(String script) throws IOException, InterruptedException {
    return outputOf(script, attempt(script));
  }

  private String outputOf(String subject, Result result) {
    if (result.exitCode() != 0) {
      throw new RehearsalFailure(
          "%s failed on %s with exit code %s:\n%s"
              .formatted(subject, name(), result.exitCode(), result.output()));
    }
    return result.output();
  }

  /** Runs a script that may fail. */
  public Result attempt(String script) throws IOException, InterruptedException {
    // Not a pipe, which a started service would keep open.
    Path output = Files.createTempFile(root, "output-", ".txt");
    Process shell = startShell(script, output);
    shell.getOutputStream().close();
    // A dump is held for a retention period.
    if (!shell.waitFor(Checks.TIMEOUT.plus(substitutions.retention()))) {
      throw new RehearsalFailure(
          "A script hangs on " + name() + ":\n" + script + "\n" + Files.readString(output));
    }
    shells.remove(shell);
    String printed = new String(Files.readAllBytes(output), UTF_8).strip();
    Files.delete(output);
    Files.writeString(
        path("commands.log"),
        "---- %s\n%s\n%s\n".formatted(Instant.now(), script, printed),
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
    return new Result(shell.exitValue(), printed);
  }

  private synchronized Process startShell(String script, Path output) throws IOException {
    if (closed) {
      throw new RehearsalFailure("The rehearsal was stopped.");
    }
    // Linux divides processor time among sessions, and each PostgreSQL process has its own.
    List<String> command = new ArrayList<>(List.of("setsid"));
    if (!account.equals(OWN_ACCOUNT)) {
      command.addAll(List.of("setpriv", "--reuid", account, "--regid", account, "--init-groups"));
    }
    command.addAll(List.of("bash", "-euo", "pipefail", "-c", script));
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(root.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    // A variable such as PGHOST or MQ_CONTEXT would direct the commands to a real system.
    builder.environment().clear();
    builder.environment().putAll(variables);
    builder.environment().putAll(secrets.variables());
    Process shell = builder.start();
    shells.add(shell);
    return shell;
  }

  /** Sets an environment variable for later scripts. */
  public void setVariable(String name, Object value) {
    variables.put(name, value.toString());
  }

  /** Creates the directories that a service's package would create. */
  void prepareService(String service, String pidPath) throws IOException {
    for (String parent : List.of("/etc/", "/var/lib/", "/var/log/", "/var/run/")) {
      createDirectories(path(parent + service));
    }
    pidFile = path(pidPath);
  }

  void installProgram(String name, String script) throws IOException {
    write("bin/" + name, script);
    Files.setPosixFilePermissions(
        path("bin/" + name), PosixFilePermissions.fromString("rwx------"));
  }

  /** Installs a script from the resources of this package. */
  void installResource(String name, String resource) throws IOException {
    installProgram(name, new ClassPathResource(resource, Machine.class).getContentAsString(UTF_8));
  }

  /** Writes a file that only this machine's account can read. */
  public void write(String path, String text) throws IOException {
    Path file = path(path);
    createDirectories(Objects.requireNonNull(file.getParent()));
    restrict(Files.writeString(file, text), "rw-------");
  }

  private void createDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      createDirectories(Objects.requireNonNull(directory.getParent()));
      restrict(Files.createDirectory(directory), "rwx------");
    }
  }

  private void restrict(Path file, String permissions) throws IOException {
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    Files.setOwner(
        file, file.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(account));
  }

  /** Returns the process of the machine's server or database, if it runs. */
  Optional<ProcessHandle> service() throws IOException {
    if (pidFile == null || !Files.exists(pidFile)) {
      return Optional.empty();
    }
    return Files.readAllLines(pidFile).stream()
        .findFirst()
        .map(Long::parseLong)
        .flatMap(ProcessHandle::of)
        .filter(Machine::isRunning);
  }

  /** Kills the machine's server or database with SIGKILL. */
  public void kill() throws Exception {
    ProcessHandle service =
        service().orElseThrow(() -> new RehearsalFailure(name() + " had already stopped."));
    List<ProcessHandle> killed = killTree(service);
    await(name() + " is killed", () -> killed.stream().noneMatch(Machine::isRunning));
    Files.deleteIfExists(Objects.requireNonNull(pidFile));
    // A reboot removes the sockets and their lock files.
    run("rm -f var/run/*/* var/run/*/.s.*");
  }

  private static List<ProcessHandle> killTree(ProcessHandle parent) {
    List<ProcessHandle> tree = Stream.concat(Stream.of(parent), parent.descendants()).toList();
    tree.forEach(ProcessHandle::destroyForcibly);
    return tree;
  }

  /** A dead process that is not yet reaped counts as alive in Java, but has no command line. */
  private static boolean isRunning(ProcessHandle process) {
    return process.isAlive() && process.info().commandLine().isPresent();
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    shells.forEach(shell -> killTree(shell.toHandle()));
    service().ifPresent(Machine::killTree);
  }
}
