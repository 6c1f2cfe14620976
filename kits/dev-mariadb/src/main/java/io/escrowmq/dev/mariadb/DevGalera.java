package io.escrowmq.dev.mariadb;

import static java.util.stream.Collectors.joining;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Three MariaDB servers on the loopback address that replicate with Galera. The administrator is
 * {@code root}, without a password. The servers stop at the latest when the JVM exits. Not
 * thread-safe, except for the methods that return URLs.
 */
public final class DevGalera implements AutoCloseable {

  public static final int NODES = 3;

  private static final String SYNCED_QUERY =
      "select variable_value = 'Synced' from information_schema.global_status where variable_name"
          + " = 'wsrep_local_state_comment'";

  private static final Pattern POSITION = Pattern.compile("Recovered position: (\\S+)");

  /** Options that make Galera suspect an unresponsive node after two seconds instead of five. */
  private static final String FAILURE_DETECTION_OPTIONS =
      "evs.keepalive_period=PT0.5S;evs.inactive_check_period=PT0.25S;evs.suspect_timeout=PT2S";

  private final Path library;
  private final List<Node> nodes = Stream.generate(Node::new).limit(NODES).toList();

  /**
   * A server and its ports for group communication, incremental state transfer and state snapshot
   * transfer.
   */
  private record Node(DatabaseProcess server, int groupPort, int catchUpPort, int copyPort) {

    Node() {
      this(
          new DatabaseProcess(ServerBinaries.mariaDb(), user()),
          DatabaseProcess.freePort(),
          DatabaseProcess.freePort(),
          DatabaseProcess.freePort());
    }

    /**
     * Returns the system user that runs the server, which is {@code nobody} in place of root. An
     * rsync that root starts runs as {@code nobody}, and must be able to write a new node's data.
     */
    private static String user() {
      String self = System.getProperty("user.name");
      return self.equals("root") ? "nobody" : self;
    }
  }

  private DevGalera(Path library) {
    this.library = library;
  }

  /**
   * Starts the cluster, which takes about twenty seconds.
   *
   * @throws IllegalStateException if MariaDB or Galera is missing, with the package to install, or
   *     if a server does not start
   */
  public static DevGalera start() {
    Path library =
        ServerBinaries.galera()
            .orElseThrow(() ->
                new IllegalStateException(
                    "libgalera_smm.so was not found; install it, for example: apt-get"
                        + " install galera-4 rsync"));
    DevGalera cluster = new DevGalera(library);
    cluster.nodes.getFirst().server.install();
    cluster.start(0, "--wsrep-new-cluster");
    for (int node = 1; node < NODES; node++) {
      cluster.start(node);
    }
    return cluster;
  }

  /**
   * Returns a JDBC URL that lists all nodes, and creates the database if it does not exist.
   *
   * @param first the node to list first, counted from 0; must be running
   * @param database lower-case letters, digits and underscores
   */
  public String url(int first, String database) {
    nodes.get(first).server.execute("create database if not exists " + database);
    return IntStream.range(first, first + NODES)
        .mapToObj(node -> "127.0.0.1:" + nodes.get(node % NODES).server.port())
        .collect(joining(",", "jdbc:mariadb://", "/" + database + "?user=root&sslMode=disable"));
  }

  /** Returns the JDBC URL of a single node, without a database. */
  public String nodeUrl(int node) {
    return nodes.get(node).server.url("");
  }

  /** Kills a node with SIGKILL and waits for the process to exit. */
  public void kill(int node) {
    nodes.get(node).server.kill();
  }

  /**
   * Restarts a killed node as a service manager does: recovers its replication position, and starts
   * it from there. Waits until the node is synced.
   */
  public void restart(int node) {
    String output = nodes.get(node).server.runOnce(options(node, "--wsrep-recover"));
    Matcher position = POSITION.matcher(output);
    if (!position.find()) {
      throw new IllegalStateException(
          "node " + node + " did not recover its replication position:\n" + output);
    }
    start(node, "--wsrep-start-position=" + position.group(1));
  }

  /** Stops the servers and deletes their data. */
  @Override
  public void close() {
    nodes.forEach(node -> node.server.close());
  }

  /** Runs a cluster until SIGTERM; the first line of the output is its JDBC URL. */
  public static void main(String[] arguments) throws InterruptedException {
    System.out.println(start().url(0, "escrowmq"));
    System.out.flush();
    new CountDownLatch(1).await();
  }

  private void start(int node, String... more) {
    nodes.get(node).server.start(options(node, more), SYNCED_QUERY);
  }

  private List<String> options(int number, String... more) {
    Node node = nodes.get(number);
    List<String> options = new ArrayList<>();
    options.add("--wsrep-on=ON");
    options.add("--wsrep-provider=" + library);
    options.add("--wsrep-cluster-name=escrowmq-" + nodes.getFirst().groupPort);
    options.add(
        nodes.stream()
            .map(other -> "127.0.0.1:" + other.groupPort)
            .collect(joining(",", "--wsrep-cluster-address=gcomm://", "")));
    options.add("--wsrep-node-name=node" + number);
    options.add("--wsrep-node-address=127.0.0.1:" + node.groupPort);
    options.add("--wsrep-sst-receive-address=127.0.0.1:" + node.copyPort);
    options.add(
        "--wsrep-provider-options=gmcast.listen_addr=tcp://127.0.0.1:%s;ist.recv_addr=127.0.0.1:%s;gcache.size=64M;%s"
            .formatted(node.groupPort, node.catchUpPort, FAILURE_DETECTION_OPTIONS));
    options.add("--binlog-format=ROW");
    options.add("--innodb-log-file-size=32M");
    options.addAll(List.of(more));
    return options;
  }
}
