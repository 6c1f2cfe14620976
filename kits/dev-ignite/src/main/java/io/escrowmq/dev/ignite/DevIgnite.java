package io.escrowmq.dev.ignite;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PrimitiveIterator;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An initialized Apache Ignite 3 cluster on free loopback ports, with one process for each node.
 * The nodes sync their Raft logs, and have the persistent storage profile {@code default}. They
 * stop at the latest when this JVM exits. Nodes are numbered from 0. Thread-safe.
 */
public final class DevIgnite implements AutoCloseable {
  // Below the ephemeral ports, so that no client takes the port of a killed node.
  private static final int MIN_PORT = 11_000;
  private static final int MAX_PORT = 32_000;

  private final Path folder;
  private final List<IgniteNode> nodes = new ArrayList<>();

  private DevIgnite(int size) throws IOException {
    List<String> command = IgniteCommand.create();
    folder = Files.createTempDirectory("escrowmq-ignite-").toAbsolutePath();
    PrimitiveIterator.OfInt ports =
        ThreadLocalRandom.current()
            .ints(MIN_PORT, MAX_PORT)
            .distinct()
            .filter(DevIgnite::isFree)
            .iterator();
    for (int node = 0; node < size; node++) {
      nodes.add(
          new IgniteNode(
              folder.resolve("node-" + node),
              new IgniteNode.Ports(ports.nextInt(), ports.nextInt(), ports.nextInt()),
              command));
    }
  }

  /**
   * Starts a cluster, which takes about ten processor seconds for each node.
   *
   * @param settings further node settings in HOCON, relative to {@code ignite}, such as {@code
   *     rest.dualProtocol=true}
   * @throws IllegalStateException if Ignite has not been downloaded, or a node does not start
   */
  public static DevIgnite start(int nodes, String... settings) {
    try {
      DevIgnite cluster = new DevIgnite(nodes);
      cluster.launch(List.of(settings));
      return cluster;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start Ignite: " + e.getMessage(), e);
    }
  }

  private void launch(List<String> settings) throws IOException {
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    try {
      for (IgniteNode node : nodes) {
        node.configure(nodes, settings);
        node.launch();
      }
      ClusterInitializer.initialize(nodes);
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /** Returns the number of nodes, including killed ones. */
  public int size() {
    return nodes.size();
  }

  /** Returns the {@code host:port} of a node's client connector. */
  public String address(int node) {
    return nodes.get(node).address();
  }

  /** Returns the addresses of all client connectors, separated by commas. */
  public String addresses() {
    return nodes.stream().map(IgniteNode::address).collect(Collectors.joining(","));
  }

  /** Returns the base URLs of all REST servers, separated by commas. */
  public String managementUrls() {
    return nodes.stream().map(IgniteNode::managementUrl).collect(Collectors.joining(","));
  }

  /** Returns the options of the engine {@code ignite} for a store with a replica on every node. */
  public Map<String, String> engineOptions(String store) {
    return Map.of(
        "addresses",
        addresses(),
        "management-urls",
        managementUrls(),
        "replicas",
        Integer.toString(size()),
        "store",
        store);
  }

  /**
   * Returns {@link #engineOptions} as arguments of an EscrowMQ server. They do not select the
   * engine.
   */
  public List<String> serverSettings(String store) {
    return engineOptions(store).entrySet().stream()
        .map(option -> "--escrowmq.storage.ignite." + option.getKey() + "=" + option.getValue())
        .toList();
  }

  public long pid(int node) {
    return nodes.get(node).process().pid();
  }

  /** Kills a node with SIGKILL, and waits for the process to exit. */
  public void kill(int node) {
    nodes.get(node).kill();
  }

  /**
   * Starts killed nodes with the same data and ports, and waits until they have joined. A node can
   * join only while a majority runs.
   */
  public void restart(int... killed) {
    for (int node : killed) {
      nodes.get(node).launch();
    }
    for (int node : killed) {
      nodes.get(node).awaitJoined();
    }
  }

  /** Kills the nodes, and deletes their data and logs. */
  @Override
  public synchronized void close() {
    nodes.forEach(IgniteNode::close);
    if (Files.notExists(folder)) {
      return;
    }
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete " + folder, e);
    }
  }

  /**
   * Runs three nodes until SIGTERM. The first line of the output has the options for {@code ./mq
   * server --storage ignite}.
   */
  public static void main(String[] arguments) throws InterruptedException {
    System.out.println(
        String.join(" ", start(3).serverSettings("default")).replace("--escrowmq.", "--set "));
    new CountDownLatch(1).await();
  }

  private static boolean isFree(int port) {
    try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return probe.isBound();
    } catch (IOException taken) {
      return false;
    }
  }
}
