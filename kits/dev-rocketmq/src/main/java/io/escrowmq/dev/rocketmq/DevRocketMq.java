package io.escrowmq.dev.rocketmq;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Runs Apache RocketMQ as child processes: a name server and brokers, sized for a test. The client
 * ports of release 5 accept only local connections. Not thread-safe.
 */
public final class DevRocketMq implements AutoCloseable {

  /** The RocketMQ release to run. */
  public enum Release {
    /** Release 5.5, the default. */
    NEWEST("escrowmq.dev.rocketmq", "dev-rocketmq"),

    /** Release 4.9, the last of the 4.x line. */
    OLD_LINE("escrowmq.dev.rocketmq-4x", "dev-rocketmq-4x");

    private final String property;
    private final String module;

    Release(String property, String module) {
      this.property = property;
      this.module = module;
    }

    private Path jars() {
      Path jars = Path.of(System.getProperty(property, ""));
      if (!jars.isAbsolute() || !Files.isDirectory(jars)) {
        throw new IllegalStateException(
            "the system property %s names '%s', which is not a directory; package %s first"
                .formatted(property, jars, module));
      }
      return jars;
    }
  }

  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

  /** The module options from RocketMQ's start script that JDK 17 and later need. */
  private static final List<String> MODULE_ACCESS_OPTIONS =
      List.of(
          "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
          "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
          "--add-opens=java.base/java.nio=ALL-UNNAMED",
          "--add-opens=java.base/jdk.internal.ref=ALL-UNNAMED",
          "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED");

  /**
   * Settings that keep files small, tolerate a nearly full disk, and reduce idle CPU use. The
   * transaction metrics are flushed early, because a thread spins until their first flush. The
   * timer wheel is flushed rarely, because each flush copies the wheel.
   */
  private static final Map<String, String> SMALL_BROKER_SETTINGS =
      Map.of(
          "mappedFileSizeCommitLog", "16777216",
          "mappedFileSizeConsumeQueue", "600000",
          "maxHashSlotNum", "10000",
          "maxIndexNum", "40000",
          "diskMaxUsedSpaceRatio", "99",
          "waitTimeMillsInSendQueue", "5000",
          "fileReservedTime", "720",
          "transactionMetricFlushInterval", "500",
          "timerFlushIntervalMs", "10000");

  /**
   * A broker sends its name server a request every 5 s, and closes the connection if the response
   * takes 3 s. The name server then drops the broker and its topics ({@code
   * NettyRemotingClient.invokeSync}, {@code BrokerHousekeepingService}) until the next
   * registration, by default 30 s later. On a busy machine, these settings keep the connection open
   * and use the minimum registration period.
   */
  private static final Map<String, String> REGISTRATION_SETTINGS =
      Map.of("clientCloseSocketIfTimeout", "false", "registerNameServerPeriod", "10000");

  private final Path jars;
  private final Path home;
  private final Map<String, String> properties;
  private final SequencedMap<String, ChildProcess> children = new LinkedHashMap<>();
  private final int nameServerPort;

  private DevRocketMq(Path jars, Path home, Map<String, String> properties) {
    this.jars = jars;
    this.home = home;
    this.properties = Map.copyOf(properties);
    this.nameServerPort = freePort();
  }

  private record ChildProcess(Process process, List<String> command, int port) {}

  /**
   * Starts a cluster from the jars that the system property {@code escrowmq.dev.rocketmq} names,
   * and waits until it accepts connections.
   *
   * @param home a directory for this cluster only
   * @param brokers the names of the brokers
   * @param settings settings for every broker, in addition to those that keep it small
   */
  public static DevRocketMq start(Path home, List<String> brokers, Map<String, String> settings) {
    return start(Release.NEWEST, home, brokers, settings, Map.of());
  }

  /**
   * Starts a cluster of the given release.
   *
   * @param properties system properties for every process
   */
  public static DevRocketMq start(
      Release release,
      Path home,
      List<String> brokers,
      Map<String, String> settings,
      Map<String, String> properties) {
    DevRocketMq cluster = new DevRocketMq(release.jars(), home, properties);
    boolean complete = false;
    try {
      Files.createDirectories(home);
      cluster.startNameServer();
      for (String broker : brokers) {
        cluster.startBroker(broker, settings);
      }
      complete = true;
      return cluster;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while starting RocketMQ", e);
    } finally {
      if (!complete) {
        cluster.close();
      }
    }
  }

  /** Returns the name server address for clients. */
  public String nameServer() {
    return "127.0.0.1:" + nameServerPort;
  }

  /** Returns the process id of a broker. */
  public long pid(String broker) {
    return child(broker).process().pid();
  }

  /** Kills a broker with SIGKILL and waits for the process to exit. */
  public void kill(String broker) {
    try {
      end(child(broker));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while killing RocketMQ", e);
    }
  }

  /**
   * Restarts a killed broker with the same files and port, and waits until it accepts connections.
   */
  public void restart(String broker) {
    ChildProcess old = child(broker);
    try {
      launch(broker, old.command(), old.port());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while starting RocketMQ", e);
    }
  }

  private ChildProcess child(String broker) {
    ChildProcess childProcess = children.get(broker);
    if (childProcess == null) {
      throw new IllegalArgumentException(broker + " is not one of " + children.keySet());
    }
    return childProcess;
  }

  private void startNameServer() throws IOException, InterruptedException {
    Path configuration = home.resolve("namesrv.properties");
    Files.writeString(configuration, "bindAddress=127.0.0.1\nlistenPort=" + nameServerPort + "\n");
    String main = "org.apache.rocketmq.namesrv.NamesrvStartup";
    launch("namesrv", command(main, "namesrv", "-Xmx128m", configuration), nameServerPort);
  }

  private void startBroker(String name, Map<String, String> settings)
      throws IOException, InterruptedException {
    int port = freePort();
    Path store = home.resolve("store-" + name);
    Map<String, String> all = new LinkedHashMap<>(SMALL_BROKER_SETTINGS);
    all.putAll(REGISTRATION_SETTINGS);
    all.put("listenPort", Integer.toString(port));
    all.put("haListenPort", Integer.toString(freePort()));
    all.put("bindAddress", "127.0.0.1");
    all.put("brokerIP1", "127.0.0.1");
    all.put("brokerName", name);
    all.put("namesrvAddr", nameServer());
    all.put("storePathRootDir", store.toString());
    all.put("storePathCommitLog", store.resolve("commitlog").toString());
    all.putAll(settings);
    Path configuration = home.resolve(name + ".properties");
    Files.writeString(
        configuration,
        all.entrySet().stream()
            .map(it -> it.getKey() + "=" + it.getValue() + "\n")
            .collect(Collectors.joining()));
    String main = "org.apache.rocketmq.broker.BrokerStartup";
    launch(name, command(main, name, "-Xmx384m", configuration), port);
  }

  private List<String> command(String mainClass, String name, String heap, Path configuration)
      throws IOException {
    Path own = Files.createDirectories(home.resolve("home-" + name));
    // RocketMQ 4.x does not start without these files.
    Path conf = Files.createDirectories(own.resolve("conf"));
    for (String role : List.of("namesrv", "broker")) {
      Files.writeString(conf.resolve("logback_" + role + ".xml"), "<configuration/>");
    }
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(MODULE_ACCESS_OPTIONS);
    properties.forEach((key, value) -> command.add("-D" + key + "=" + value));
    command.addAll(
        List.of(
            heap,
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Drocketmq.home.dir=" + own,
            "-Drocketmq.log.root=" + own.resolve("logs"),
            "-Duser.home=" + own,
            "-cp",
            jars + "/*",
            mainClass,
            "-c",
            configuration.toString()));
    return command;
  }

  private void launch(String name, List<String> command, int port)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(home.resolve(name + ".log").toFile()))
            .directory(home.toFile())
            .start();
    children.put(name, new ChildProcess(process, command, port));
    awaitPort(process, port);
  }

  private void awaitPort(Process process, int port) throws InterruptedException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!accepts(port)) {
      if (process.waitFor(50, TimeUnit.MILLISECONDS) || System.nanoTime() > deadline) {
        throw new IllegalStateException("RocketMQ did not start; its logs are in " + home);
      }
    }
  }

  private static boolean accepts(int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 200);
      return true;
    } catch (IOException e) {
      // Not listening yet. The caller retries until its deadline.
      return false;
    }
  }

  private static void end(ChildProcess childProcess) throws InterruptedException {
    childProcess.process().destroyForcibly();
    childProcess.process().waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private static int freePort() {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills the processes. Their data is not needed, so there is no graceful shutdown. */
  @Override
  public void close() {
    try {
      for (ChildProcess childProcess : children.sequencedValues().reversed()) {
        end(childProcess);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
