package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.engines.CommitLogBenchmark;
import io.escrowmq.benchmarks.engines.JdbcBenchmark;
import io.escrowmq.benchmarks.engines.JdbcSoak;
import io.escrowmq.benchmarks.engines.RocksDbBenchmark;
import io.escrowmq.benchmarks.growth.GrowthBenchmark;
import io.escrowmq.benchmarks.harness.Setup;
import io.escrowmq.benchmarks.streams.StreamsBenchmark;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Entry point of {@code ./mq bench}. */
public final class Bench {

  private static final String USAGE =
      """
      usage: ./mq bench <what> [--dir DIR] [--seconds N] [--address HOST:PORT] [--log-gb N]

        engine   an engine alone, against the raw disk, RocksDB or database in the same run
        client   the light client in turns with the official one; then sends, transactional sends and drain through the official client
        cluster  sends to three servers that replicate and to one server, and what each costs the processor
        transactions  transactional sends in turns with plain ones, and both with RocketMQ's if it is there
        http     sends over HTTP in turns with those of the remoting protocol, over as many connections
        mqtt     the same with MQTT and QoS 1
        devices  memory for each idle MQTT session, with and without TLS, and how soon all are current after they missed many messages
        delay    how late delayed messages arrive at the official client while many more wait
        light    memory for each connected gRPC client, and how soon a message goes from one to another
        enqueue  transfers in PostgreSQL with and without an enqueued message, and how soon a client has it
        outbox   a Spring application's transactions with a message: by the starter, by an outbox written by hand, and without one
        spring   what the Spring template adds to the official client, and an application's first messages
        saga     sagas of three steps in PostgreSQL, in turns with those of Seata, whose server listens on all addresses meanwhile;
                 then a restart with many open sagas (only that with --turns 0)
        streams  the streams library, then Kafka Streams, exactly once: events a second, latency, and the first result after a kill
        soak     the jdbc engine for --minutes N while a session stays idle in a transaction, figures per minute
        growth   how time, CPU and memory of the server grow with what it has; exits with 1 if anything grows too fast
        start    server start to first accepted message, fresh and after SIGKILL with a filled log
        all      engine, client and start

        --dir DIR            where files are written (default ./target/bench); measure the disk you will use
        --seconds N          length of each measurement (default 8; growth: 1; streams: 16)
        --address HOST:PORT  client, delay: measure a server that is running already (any RocketMQ name server)
        --storage TYPE       engine, transactions, delay, light, growth: commitlog (default), rocksdb or jdbc
        --minutes N          soak: how long (default 30)
        --idle-transaction   soak: yes (default) or no
        --jdbc-url URL       engine: the PostgreSQL or MariaDB to measure, soak: the PostgreSQL (default: a throw-away one); keeps tables in its schema
        --pending N          delay: messages that wait for hours meanwhile (default 1000000); saga: open sagas (the same)
        --rate N             delay, light: messages due a second (default 10000, light: 1000)
        --turns N            client, transactions, light, http, mqtt, saga: how often each is measured (default 5; client, saga: 3)
        --clients N          light: connected consumers for whom there is no message (default 2000)
        --sessions N         devices: how many (default 10000; each takes a file descriptor here and in the server)
        --messages N         devices: how many they miss together (default 1000000)
        --tls no             light: clients do not encrypt, as they do if they are not told otherwise
                             devices: only without TLS (no) or with it (yes)
        --threads N,M        transactions, cluster, http, mqtt, saga: how many threads send (default 16,64; cluster: 64,1024; http, mqtt: 64; saga: 1,64)
        --rocketmq DIR       client, transactions, delay, light: then measure Apache RocketMQ too; DIR holds the jars of its name server,
                             broker and proxy
        --what A,B           growth: only some of topics, queues, groups, members, key, keys, open-transactions, transactions, backlog
                             client: only both (the first part) or official (the second)
        --n N                growth: how many at first, then 10 and 100 times as many (default: others for each; queues: at most 40)
        --log-gb N           start: size of the log before the SIGKILL (default 10)
        --secured yes        client, transactions, delay: our server asks its clients who they are, and they sign
        --durability LEVEL   client, transactions, delay, light, http, mqtt: durable (default) or written

      options of streams; the first four take lists with commas, and all of the list by default:
        --what PARTS         backlog, latency, kill
        --topology NAMES     stateless, count, windowed (latency: only count by default; kill: always count)
        --durability LEVELS  durable, written
        --side NAMES         escrowmq, kafka; on request, loop: the stateless backlog by hand, with the light client
        --events N           in the backlog (default 2000000)
        --keys N             backlog, latency: how many are counted (default 10000)
        --state-keys N       kill: the same (default 1000000)
        --rate N             latency, kill: events a second (default 1000)
        --queues N           of each topic (default 4)
        --warm-seconds N     before each measurement (default 8; latency: half of it)
        --rekey yes          inputs have other keys than those that are counted
        --keep yes           leaves data and logs, as a run that fails does
        --app-flags 'A B'    further JVM flags of our application; --server-flags: of our server
        --set 'K=V K=V'      settings of our server; --kafka-set: of Kafka Streams; --kafka-broker-set: of its broker
      """;

  private Bench() {}

  /** Runs the named benchmark; exits with 1 if it fails, with 2 if the call is wrong. */
  @SuppressWarnings("CatchAndPrintStackTrace") // Who called it reads it here, and in no log.
  public static void main(String[] arguments) {
    int status = 1;
    try {
      run(arguments);
      status = 0;
    } catch (Exception e) {
      e.printStackTrace();
    } finally {
      // The official clients leave threads behind that keep a JVM alive.
      System.exit(status);
    }
  }

  /** Something that can be measured. */
  @FunctionalInterface
  private interface Benchmark {
    void run() throws Exception;
  }

  private static void run(String[] arguments) throws Exception {
    Map<String, String> options = new HashMap<>();
    if (arguments.length == 0 || !parse(arguments, options)) {
      refuse(arguments);
    }
    Setup setup =
        new Setup(
            Path.of(options.getOrDefault("dir", "target/bench")).toAbsolutePath(),
            Duration.ofSeconds(Integer.parseInt(options.getOrDefault("seconds", "8"))),
            options,
            System.out);
    Map<String, Benchmark> all = all(setup);
    List<String> wanted =
        arguments[0].equals("all") ? List.of("engine", "client", "start") : List.of(arguments[0]);
    if (!all.keySet().containsAll(wanted)) {
      refuse(arguments);
    }
    setup.describeMachine();
    for (String what : wanted) {
      Objects.requireNonNull(all.get(what)).run();
    }
  }

  private static Map<String, Benchmark> all(Setup setup) {
    Map<String, Benchmark> all = new HashMap<>();
    all.put("engine", () -> engine(setup));
    all.put("soak", () -> new JdbcSoak(setup).run());
    all.put("enqueue", () -> new EnqueueBenchmark(setup).run());
    all.put("outbox", () -> new OutboxBenchmark(setup).run());
    all.put("spring", () -> new SpringBenchmark(setup).run());
    all.put("saga", () -> new SagaBenchmark(setup).run());
    all.put("streams", () -> streams(setup));
    all.put("client", () -> new ClientBenchmark(setup).run());
    all.put("cluster", () -> new ClusterBenchmark(setup).run());
    all.put("transactions", () -> new TransactionBenchmark(setup).run());
    all.put("http", () -> new ProtocolBenchmark(setup, ProtocolBenchmark.Other.HTTP).run());
    all.put("mqtt", () -> new ProtocolBenchmark(setup, ProtocolBenchmark.Other.MQTT).run());
    all.put("devices", () -> new DeviceBenchmark(setup).run());
    all.put("light", () -> new LightBenchmark(setup).run());
    all.put("delay", () -> new DelayBenchmark(setup).run());
    all.put("growth", () -> growth(setup));
    all.put("start", () -> new StartBenchmark(setup).run());
    return all;
  }

  /** Prints the usage and ends. */
  private static void refuse(String[] arguments) {
    System.err.print(USAGE);
    System.exit(arguments.length > 0 && arguments[0].contains("help") ? 0 : 2);
  }

  private static void growth(Setup setup) throws Exception {
    GrowthBenchmark benchmark = new GrowthBenchmark(setup);
    if (!benchmark.isUnderstood()) {
      refuse(new String[0]);
    }
    if (!benchmark.run()) {
      System.exit(1);
    }
  }

  private static void streams(Setup setup) throws Exception {
    StreamsBenchmark benchmark;
    try {
      benchmark = new StreamsBenchmark(setup);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage() + "; try ./mq bench --help");
      System.exit(2);
      return;
    }
    benchmark.run();
  }

  private static void engine(Setup setup) throws Exception {
    switch (setup.option("storage", "commitlog")) {
      case "commitlog" -> new CommitLogBenchmark(setup).run();
      case "rocksdb" -> new RocksDbBenchmark(setup).run();
      case "jdbc" -> new JdbcBenchmark(setup).run();
      default -> refuse(new String[0]);
    }
  }

  private static boolean parse(String[] arguments, Map<String, String> options) {
    for (int i = 1; i < arguments.length; i += 2) {
      if (!arguments[i].startsWith("--") || i + 1 == arguments.length) {
        return false;
      }
      options.put(arguments[i].substring(2), arguments[i + 1]);
    }
    return true;
  }

  /** Numbers of threads, separated by commas. */
  static List<Integer> threads(Map<String, String> options, String usual) {
    return Stream.of(options.getOrDefault("threads", usual).split(","))
        .map(Integer::valueOf)
        .toList();
  }
}
