package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.KafkaModule;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.server.process.MemberSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts each compared server when a measurement first needs it, and keeps the server running so
 * that later measurements need no new warm-up. Not thread-safe.
 */
final class BenchmarkServerPool implements AutoCloseable {

  private static final long MAX_SEGMENT_BYTES = 256L << 20;
  private static final List<List<String>> ONE_SERVER = List.of(List.of());

  private final BenchmarkSetup setup;
  private final SpeedOptions options;
  private final Path home;
  private final Map<String, MeasuredBroker> running = new LinkedHashMap<>();
  private final Thread interruptionHook = new Thread(this::cleanUpAfterSignal);
  private MeasuredBroker.@Nullable Provider kafkaProvider;
  private int started;
  private boolean deleteLogs;

  /** Starts EscrowMQ, RocketMQ or Kafka in a new folder. */
  @FunctionalInterface
  private interface Starter {
    MeasuredBroker start(Path folder) throws Exception;
  }

  BenchmarkServerPool(BenchmarkSetup setup, SpeedOptions options) throws IOException {
    this.setup = setup;
    this.options = options;
    this.home = Files.createDirectories(setup.folder("speed"));
    Runtime.getRuntime().addShutdownHook(interruptionHook);
  }

  /** Returns the EscrowMQ server that most benchmark parts use. Its log has a fixed size. */
  ComparedServer escrowMq() throws Exception {
    return recycling("EscrowMQ", BenchmarkSetup.serverJar());
  }

  /**
   * Returns the EscrowMQ server with the given name, started from the given jar. Retention keeps
   * its log at a fixed size, so the server recycles its segment files.
   */
  ComparedServer recycling(String name, Path jar) throws Exception {
    MeasuredBroker broker = escrowMq(name, jar, ONE_SERVER, retention("commitlog"));
    return new ComparedServer(name, broker, true, steadyAfterBytes());
  }

  /** Returns a server that deletes no messages. */
  ComparedServer unlimited(String name) throws Exception {
    return withoutRecycling(
        name,
        "storage.commitlog.disk-expire-percent=97",
        "storage.commitlog.disk-refuse-segment-percent=98",
        "storage.commitlog.disk-read-only-percent=99");
  }

  /** Returns a server with the default settings, which include an MQTT listener. */
  ComparedServer defaultServer() throws Exception {
    return withoutRecycling("EscrowMQ, defaults", "mqtt.port=0");
  }

  private ComparedServer withoutRecycling(String name, String... settings) throws Exception {
    return new ComparedServer(
        name, escrowMq(name, BenchmarkSetup.serverJar(), ONE_SERVER, List.of(settings)), true, 0);
  }

  /** Returns three replicating servers with one shard and the default settings. */
  ComparedServer defaultCluster() throws Exception {
    String name = "3 x EscrowMQ";
    return new ComparedServer(
        name, escrowMq(name, BenchmarkSetup.serverJar(), MemberSettings.of(1), List.of()), true, 0);
  }

  /** Returns a server without any changed setting. Its store is empty at the first call. */
  ComparedServer unconfigured() throws Exception {
    return withoutRecycling("EscrowMQ, new store");
  }

  ComparedServer cluster() throws Exception {
    String name = "three servers";
    return new ComparedServer(
        name,
        escrowMq(name, BenchmarkSetup.serverJar(), MemberSettings.of(1), retention("raft")),
        true,
        steadyAfterBytes());
  }

  /**
   * Returns the server of {@code --baseline-jar}, or empty without that option. {@code
   * --server-flags} and {@code --set} do not apply to this server.
   */
  Optional<ComparedServer> baseline() throws Exception {
    Optional<Path> jar = options.path("baseline-jar");
    if (jar.isEmpty()) {
      return Optional.empty();
    }
    String name = "baseline jar";
    List<List<String>> settings = List.of(arguments(retention("commitlog").stream()));
    Starter starter =
        folder ->
            RemotingBroker.escrowMq(jar.get(), folder, ServerFlags.broker(), List.of(), settings);
    return Optional.of(new ComparedServer(name, broker(name, starter), true, steadyAfterBytes()));
  }

  Optional<ComparedServer> rocketMq() throws Exception {
    Optional<Path> jars = options.path("rocketmq");
    if (jars.isEmpty()) {
      return Optional.empty();
    }
    MeasuredBroker broker =
        broker("RocketMQ", folder -> RemotingBroker.rocketMq(jars.get(), folder));
    return Optional.of(new ComparedServer(broker.name(), broker, true, 0));
  }

  /**
   * Returns Kafka, with or without a sync before each acknowledgement. Empty if {@code --side} does
   * not select that configuration.
   */
  Optional<ComparedServer> kafka(boolean synced) throws Exception {
    return kafka(
        "", synced, folder -> kafkaProvider().start(folder, kafkaFlags(), options.allWords()));
  }

  private Optional<ComparedServer> kafka(String prefix, boolean synced, Starter starter)
      throws Exception {
    if (!options.sides().contains(synced ? "kafka" : "kafka-written")) {
      return Optional.empty();
    }
    MeasuredBroker broker = broker(prefix + "Kafka", starter);
    String name = prefix + broker.name() + (synced ? ", synced" : ", not synced");
    return Optional.of(new ComparedServer(name, broker, synced, 0));
  }

  /** Like {@link #kafka(boolean)}, for three brokers. */
  Optional<ComparedServer> kafkaCluster(boolean synced) throws Exception {
    return kafka(
        "3 x ",
        synced,
        folder -> kafkaProvider().startReplicated(folder, kafkaFlags(), options.allWords()));
  }

  /**
   * Loads Kafka's module once, because its clients find classes through one context class loader.
   */
  private MeasuredBroker.Provider kafkaProvider() throws IOException {
    if (kafkaProvider == null) {
      kafkaProvider = KafkaModule.load(MeasuredBroker.Provider.class);
    }
    return kafkaProvider;
  }

  private static List<String> kafkaFlags() {
    List<String> flags = ServerFlags.broker();
    flags.add(KafkaModule.loggingFlag());
    return flags;
  }

  private long steadyAfterBytes() {
    return options.bytes("retention-mb") + 2 * segmentBytes();
  }

  private long segmentBytes() {
    return Math.min(MAX_SEGMENT_BYTES, options.bytes("retention-mb") / 8);
  }

  private List<String> retention(String engine) {
    long firstSegmentBytes = Math.min(segmentBytes(), 16L << 20);
    return List.of(
        "storage.retention.max-bytes=" + options.number("retention-mb") + "MB",
        "storage." + engine + ".retention-interval-ms=250",
        "storage." + engine + ".segment-bytes=" + (segmentBytes() >> 20) + "MB",
        "storage." + engine + ".first-segment-bytes=" + (firstSegmentBytes >> 20) + "MB");
  }

  private MeasuredBroker escrowMq(
      String name, Path jar, List<List<String>> members, List<String> settings) throws Exception {
    return broker(
        name,
        folder ->
            RemotingBroker.escrowMq(
                jar,
                folder,
                ServerFlags.withClassCache(jar),
                options.words("server-flags"),
                withOverrides(members, settings)));
  }

  /**
   * Appends the given settings and those of {@code --set} to the arguments of each cluster member.
   */
  private List<List<String>> withOverrides(List<List<String>> members, List<String> settings) {
    List<String> common =
        arguments(Stream.concat(settings.stream(), options.words("set").stream()));
    return members.stream()
        .map(own -> Stream.concat(own.stream(), common.stream()).toList())
        .toList();
  }

  /**
   * Converts settings to command-line arguments. Only the last value of each key is kept, because
   * Spring Boot would join the values of a repeated argument with commas.
   */
  private static List<String> arguments(Stream<String> settings) {
    Map<String, String> byKey = new LinkedHashMap<>();
    settings
        .map(setting -> "--escrowmq." + setting.replaceFirst("^escrowmq[.]", ""))
        .forEach(argument -> byKey.put(argument.substring(0, argument.indexOf('=')), argument));
    return List.copyOf(byKey.values());
  }

  private MeasuredBroker broker(String name, Starter starter) throws Exception {
    MeasuredBroker broker = running.get(name);
    if (broker == null) {
      broker = starter.start(Files.createDirectories(folderOf(name)));
      running.put(name, broker);
      setup.print("%n%s: processes %s%n", name, broker.processes());
      broker.settings().forEach(line -> setup.print("  %s%n", line));
    }
    return broker;
  }

  private Path folderOf(String name) {
    return home.resolve(++started + "-" + name.replaceAll("\\W+", "-"));
  }

  /** Stops a server and deletes its stored messages. */
  void stop(ComparedServer side) throws IOException {
    running.values().remove(side.broker());
    stop(side.broker());
  }

  /** Stops all servers except the given ones, and deletes their stored messages. */
  void stopAllExcept(List<ComparedServer> kept) throws IOException {
    for (MeasuredBroker broker : new ArrayList<>(running.values())) {
      if (kept.stream().noneMatch(side -> side.broker().equals(broker))) {
        running.values().remove(broker);
        stop(broker);
      }
    }
  }

  private static void stop(MeasuredBroker broker) throws IOException {
    broker.close();
    try (Stream<Path> files = Files.walk(broker.directory())) {
      for (Path file : files.filter(BenchmarkServerPool::isData).toList()) {
        Files.delete(file);
      }
    }
  }

  /**
   * Returns whether the file contains data rather than a process's log output. Kafka's segments
   * also end in {@code .log}, but their names are numbers.
   */
  private static boolean isData(Path file) {
    return Files.isRegularFile(file) && !file.getFileName().toString().matches("\\D.*[.]log");
  }

  /**
   * Makes {@link #close} delete the servers' log output. Called only after a successful run, so
   * that the logs of a failed run are kept.
   */
  void deleteLogsOnClose() {
    deleteLogs = true;
  }

  /**
   * Kills all child processes and deletes their data, which can be gigabytes. Runs as a shutdown
   * hook after Ctrl-C or SIGTERM.
   */
  private void cleanUpAfterSignal() {
    List<ProcessHandle> servers = ProcessHandle.current().descendants().toList();
    servers.forEach(ProcessHandle::destroyForcibly);
    servers.forEach(server -> server.onExit().join());
    try {
      Path _ = StorageLoad.deleteDirectory(home);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    stopAllExcept(List.of());
    Runtime.getRuntime().removeShutdownHook(interruptionHook);
    if (deleteLogs) {
      Path _ = StorageLoad.deleteDirectory(home);
    } else {
      setup.print("%nthe servers' logs are in %s%n", home);
    }
  }
}
