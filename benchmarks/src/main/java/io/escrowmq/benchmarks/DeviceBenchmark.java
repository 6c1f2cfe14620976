package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ProcessMemory;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Measures the memory of an idle MQTT session and the time that many sessions need to catch up
 * after being offline.
 */
final class DeviceBenchmark {

  private static final int WINDOW = 100;
  private static final int CONCURRENT_CONNECTS = 20;
  private static final String BODY = "x".repeat(100);
  private static final Pattern USED = Pattern.compile("used (\\d+)K");

  private final BenchmarkSetup setup;
  private final int sessions;
  private final int messages;

  DeviceBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
    this.sessions = setup.number("sessions", 10_000);
    this.messages = setup.number("messages", 1_000_000) / sessions * sessions;
  }

  void run() throws Exception {
    for (String tls : setup.option("tls", "no,yes").split(",", -1)) {
      measure(tls.equals("yes"));
    }
  }

  private void measure(boolean tls) throws Exception {
    Path home = setup.folder("devices");
    List<String> settings =
        new ArrayList<>(
            List.of(
                "--escrowmq.mqtt.port=0",
                "--escrowmq.mqtt.max-connections=" + 2 * sessions,
                "--escrowmq.mqtt.max-connections-per-address=" + 2 * sessions,
                "--escrowmq.mqtt.max-sessions-per-user=" + 2 * sessions));
    try (BenchmarkServers.DeleteOnClose _ = new BenchmarkServers.DeleteOnClose(home)) {
      SocketFactory sockets =
          tls ? certificate(Files.createDirectories(home), settings) : SocketFactory.getDefault();
      try (ServerProcess server =
          BenchmarkSetup.server(
              home.resolve("data"), ServerFlags.brokerWithWholeHeap(), settings)) {
        String[] address = server.endpoint("mqtt").split(":", -1);
        DeviceConnector connector =
            new DeviceConnector(sockets, address[0], Integer.parseInt(address[1]));
        measureIdleMemory(server, connector, tls ? "with TLS" : "without TLS");
        if (!tls) {
          measureCatchUp(server, connector);
        }
      }
    }
  }

  /** Opens MQTT connections. */
  private record DeviceConnector(SocketFactory sockets, String host, int port) {

    MqttTestClient connect(ConnectBuilder connectBuilder) throws IOException {
      MqttTestClient client =
          new MqttTestClient(sockets.createSocket(host, port), 5)
              .readTimeout(Duration.ofMinutes(10));
      client.send(connectBuilder.bytes()).expectAccepted();
      return client;
    }
  }

  /**
   * Creates a TLS certificate, adds the server settings that install it to {@code settings}, and
   * returns a client socket factory that trusts the certificate.
   */
  private static SocketFactory certificate(Path folder, List<String> settings) throws Exception {
    TestCertificates certificates = new TestCertificates(folder);
    X509Certificate _ = certificates.install("devices");
    settings.add("--escrowmq.mqtt.tls-certificate=" + certificates.certificate());
    settings.add("--escrowmq.mqtt.tls-key=" + certificates.key());
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    trusted.setCertificateEntry(
        "authority", TestCertificates.certificateIn(certificates.authority()));
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context.getSocketFactory();
  }

  private interface DeviceTask {
    MqttTestClient of(int number) throws IOException;
  }

  /**
   * Runs the task for each number in the range, each on its own virtual thread, with the given
   * maximum concurrency.
   */
  private static List<MqttTestClient> runForEach(int from, int to, int concurrency, DeviceTask task)
      throws Exception {
    Semaphore permits = new Semaphore(concurrency);
    List<Future<MqttTestClient>> all = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = from; i < to; i++) {
        int number = i;
        permits.acquire();
        all.add(
            threads.submit(() -> {
              try {
                return task.of(number);
              } finally {
                permits.release();
              }
            }));
      }
    }
    List<MqttTestClient> clients = new ArrayList<>();
    for (Future<MqttTestClient> one : all) {
      clients.add(one.get());
    }
    return clients;
  }

  /**
   * Measures the memory per idle session. An extra tenth of the sessions connects first, so that
   * one-time class loading and compilation are not attributed to sessions.
   */
  private void measureIdleMemory(ServerProcess server, DeviceConnector connector, String how)
      throws Exception {
    DeviceTask subscribe =
        number -> {
          MqttTestClient client = connector.connect(ConnectBuilder.of("meter-" + number).durable());
          client.subscribe("fleet/" + number + "/set", 1);
          return client;
        };
    List<MqttTestClient> clients =
        new ArrayList<>(runForEach(-sessions / 10, 0, CONCURRENT_CONNECTS, subscribe));
    long heap = heapKiB(server);
    long resident = residentKiB(server);
    clients.addAll(runForEach(0, sessions, CONCURRENT_CONNECTS, subscribe));
    double inHeap = (heapKiB(server) - heap) / (double) sessions;
    double offHeap = (residentKiB(server) - resident) / (double) sessions;
    setup.print(
        "%d idle sessions %s: %.1f KiB each, of which %.1f on the heap; target: 30%n",
        sessions, how, inHeap + offHeap, inHeap);
    clients.forEach(MqttTestClient::disconnect);
  }

  private void measureCatchUp(ServerProcess server, DeviceConnector connector) throws Exception {
    try (MqttTestClient publisher = connector.connect(ConnectBuilder.of(""))) {
      for (int sent = 0; sent < messages; sent += WINDOW) {
        Object[] some =
            IntStream.range(sent, Math.min(messages, sent + WINDOW))
                .mapToObj(n ->
                    publisher.message(2, 1 + n % WINDOW, "fleet/" + n % sessions + "/set", BODY))
                .toArray();
        publisher.send(some);
        Stream.of(some).forEach(_ -> publisher.expect(ServerPacket.PUBACK));
      }
    }
    Duration cpu = server.cpuTime();
    long before = System.nanoTime();
    List<MqttTestClient> clients =
        runForEach(
            0,
            sessions,
            sessions,
            number -> {
              MqttTestClient client =
                  connector.connect(ConnectBuilder.of("meter-" + number).durable());
              IntStream.range(0, messages / sessions).forEach(_ -> client.take());
              return client;
            });
    setup.print(
        "%d sessions that missed %d messages caught up in %.1f s, server CPU %d s; target:"
            + " 60%n",
        sessions,
        messages,
        (System.nanoTime() - before) / 1e9,
        server.cpuTime().minus(cpu).toSeconds());
    clients.forEach(MqttTestClient::close);
  }

  private static long heapKiB(ServerProcess server) throws IOException, InterruptedException {
    String _ = ProcessMemory.jcmd(server.pid(), "GC.run");
    return USED.matcher(ProcessMemory.jcmd(server.pid(), "GC.heap_info"))
        .results()
        .mapToLong(it -> Long.parseLong(it.group(1)))
        .sum();
  }

  /**
   * Returns the resident set size. The whole heap is resident from the start, so any growth is
   * off-heap memory.
   */
  private static long residentKiB(ServerProcess server) throws IOException {
    return ProcessMemory.statusBytes(server.pid(), "VmRSS") / 1_024;
  }
}
