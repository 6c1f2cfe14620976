package io.escrowmq.benchmarks.harness;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs Apache RocketMQ as child processes for comparison: a name server and one broker, optionally
 * with an embedded gRPC proxy. They are started from a directory that holds the jars of {@code
 * rocketmq-namesrv}, {@code rocketmq-broker} and {@code rocketmq-proxy}. Not thread-safe.
 */
public final class RocketMqProcess implements AutoCloseable {

  private static final Duration START_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  /** The module access flags from RocketMQ's start script that JDK 17 and later require. */
  private static final List<String> MODULE_ACCESS_FLAGS =
      List.of(
          "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
          "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
          "--add-opens=java.base/java.nio=ALL-UNNAMED",
          "--add-opens=java.base/jdk.internal.ref=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED");

  private final Path jars;
  private final Path home;
  private final List<Process> processes = new ArrayList<>();
  private final int nameServerPort;
  private final int grpcPort;

  /** The kind of broker process. With the embedded proxy, it also serves gRPC clients. */
  public enum Kind {
    BROKER,
    BROKER_WITH_PROXY
  }

  /**
   * Starts the name server and the broker and waits until both accept connections.
   *
   * <p>RocketMQ runs with its defaults, with four exceptions. It queues a send for up to 5 s, as
   * EscrowMQ does, instead of rejecting it after 200 ms. It has the JVM flags of {@link
   * ServerFlags#forPeer}. Its {@code transactionOpBatchInterval} is 30 s instead of 3 s, because in
   * version 5.5.0 a thread starts to spin once there has been no transaction for that long
   * (apache/rocketmq issue 10966). Check-backs start after 10 minutes instead of 6 s, so that they
   * do not run during other measurements.
   *
   * @param flags the flags of the broker's JVM
   * @param synced true to acknowledge a send after the flush (SYNC_FLUSH), false to acknowledge it
   *     before (ASYNC_FLUSH, RocketMQ's default)
   */
  public RocketMqProcess(Path jars, Path home, boolean synced, Kind kind, List<String> flags)
      throws Exception {
    this.jars = jars;
    this.home = Files.createDirectories(home);
    this.nameServerPort = BenchmarkProcesses.freePort();
    this.grpcPort = BenchmarkProcesses.freePort();
    Path nameServer = home.resolve("namesrv.properties");
    Files.writeString(nameServer, "listenPort=" + nameServerPort + "\n");
    start(
        "org.apache.rocketmq.namesrv.NamesrvStartup",
        List.of("-Xmx256m"),
        List.of("-c", nameServer.toString()));
    awaitPort(nameServerPort);
    int port = BenchmarkProcesses.freePort();
    Path broker = home.resolve("broker.properties");
    Files.writeString(
        broker,
        """
        listenPort=%s
        brokerIP1=127.0.0.1
        brokerName=bench
        namesrvAddr=%s
        flushDiskType=%s
        autoCreateTopicEnable=true
        waitTimeMillsInSendQueue=5000
        transactionOpBatchInterval=30000
        transactionTimeOut=600000
        storePathRootDir=%s
        storePathCommitLog=%s
        """
            .formatted(
                port,
                nameServer(),
                synced ? "SYNC_FLUSH" : "ASYNC_FLUSH",
                home.resolve("store"),
                home.resolve("store/commitlog")));
    switch (kind) {
      case BROKER ->
          start(
              "org.apache.rocketmq.broker.BrokerStartup", flags, List.of("-c", broker.toString()));
      case BROKER_WITH_PROXY -> startWithProxy(broker, flags);
    }
    awaitPort(port);
  }

  /**
   * Starts the same process as {@code mqbroker --enable-proxy}. The proxy uses its default
   * settings, except for the ports and the advertised address.
   */
  private void startWithProxy(Path broker, List<String> flags) throws Exception {
    Path proxy = home.resolve("rmq-proxy.json");
    Files.writeString(
        proxy,
        """
        {
          "rocketMQClusterName": "DefaultCluster",
          "localServeAddr": "127.0.0.1",
          "grpcServerPort": %s,
          "remotingListenPort": %s
        }
        """
            .formatted(grpcPort, BenchmarkProcesses.freePort()));
    List<String> all = new ArrayList<>(flags);
    all.add("-Drmq.logback.configurationFile=rmq.proxy.logback.xml");
    start(
        "org.apache.rocketmq.proxy.ProxyStartup",
        all,
        List.of("-pm", "local", "-n", nameServer(), "-bc", "" + broker, "-pc", "" + proxy));
    awaitPort(grpcPort);
  }

  /** Returns the name server address for clients. */
  public String nameServer() {
    return "127.0.0.1:" + nameServerPort;
  }

  /** Returns the address for gRPC clients, which is served only if the proxy was requested. */
  public String grpc() {
    return "127.0.0.1:" + grpcPort;
  }

  /** Returns the process ID of the broker. */
  public long pid() {
    return processes.getLast().pid();
  }

  /** Kills both processes, which is faster than {@link #close}. */
  public void kill() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Override
  public void close() {
    try {
      for (Process process : processes.reversed()) {
        process.destroy();
        if (!process.waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
          process.destroyForcibly().waitFor();
        }
      }
    } catch (InterruptedException e) {
      processes.forEach(Process::destroyForcibly);
      Thread.currentThread().interrupt();
    }
  }

  private void start(String mainClass, List<String> flags, List<String> arguments)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(BenchmarkProcesses.jdkTool("java"));
    command.addAll(MODULE_ACCESS_FLAGS);
    command.addAll(ServerFlags.forPeer(flags));
    command.add("-Drocketmq.home.dir=" + home);
    command.add("-Duser.home=" + home);
    command.addAll(List.of("-cp", jars + "/*", mainClass));
    command.addAll(arguments);
    Path log = home.resolve(mainClass.substring(mainClass.lastIndexOf('.') + 1) + ".log");
    processes.add(
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .directory(home.toFile())
            .start());
  }

  private void awaitPort(int port) throws InterruptedException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!accepts(port)) {
      if (processes.getLast().waitFor(50, TimeUnit.MILLISECONDS) || System.nanoTime() > deadline) {
        close();
        throw new IllegalStateException("RocketMQ did not start; its logs are in " + home);
      }
    }
  }

  private static boolean accepts(int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 200);
      return true;
    } catch (IOException e) {
      // Not listening yet; the caller retries until its deadline.
      return false;
    }
  }
}
