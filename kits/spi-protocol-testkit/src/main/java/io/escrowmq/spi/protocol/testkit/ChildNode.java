package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.node.NodeSettings;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest.Mortal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** A node that runs in a separate JVM and stores messages on disk, so that it can be killed. */
final class ChildNode implements Mortal {

  private static final Duration EXIT_TIMEOUT = Duration.ofMinutes(1);

  private final Path directory;
  private final List<ProtocolUnderTest> protocols;
  private Process process;
  private Map<String, InetSocketAddress> endpoints;

  ChildNode(Path directory, List<ProtocolUnderTest> protocols) {
    this.directory = directory;
    this.protocols = protocols;
    this.process = launch();
    this.endpoints = awaitReady();
  }

  private Process launch() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    // The child JVM gets this JVM's options that begin with two dashes, such as
    // --enable-native-access, which storage engines need. Agents and heap sizes are not passed on.
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(flag -> flag.startsWith("--"))
        .forEach(command::add);
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "-cp"));
    command.add(System.getProperty("java.class.path"));
    command.add(ChildNodeMain.class.getName());
    command.add(directory.toString());
    for (ProtocolUnderTest protocol : protocols) {
      command.addAll(List.of(protocol.id(), NodeSettings.ENABLED, "true"));
      protocol
          .options()
          .forEach((name, value) -> command.addAll(List.of(protocol.id(), name, value)));
    }
    try {
      Files.deleteIfExists(ChildNodeMain.endpoints(directory));
      return new ProcessBuilder(command)
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(output().toFile()))
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path output() {
    return directory.resolve("output.txt");
  }

  private Map<String, InetSocketAddress> awaitReady() {
    Path file = ChildNodeMain.endpoints(directory);
    KitAwaitility.await("the node's start").until(() -> Files.exists(file) || !process.isAlive());
    try {
      if (!Files.exists(file)) {
        throw new AssertionError(
            "the node exited during startup with this output:\n" + Files.readString(output()));
      }
      return ChildNodeMain.readEndpoints(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public InetSocketAddress address(String role) {
    return Optional.ofNullable(endpoints.get(role))
        .orElseThrow(
            () -> new AssertionError("no listener has the role " + role + ": " + endpoints));
  }

  @Override
  public Login administrator() {
    return KitNodes.ADMINISTRATOR;
  }

  @Override
  public void kill() {
    process.destroyForcibly();
    awaitExit();
  }

  @Override
  public void stop() {
    process.destroy();
    awaitExit();
  }

  @Override
  public void restart() {
    process = launch();
    endpoints = awaitReady();
  }

  private void awaitExit() {
    try {
      if (!process.waitFor(EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        throw new AssertionError("the node did not exit within " + EXIT_TIMEOUT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for the node to exit", e);
    }
  }

  @Override
  public void close() {
    kill();
    KitNodes.delete(directory);
  }
}
