package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.server.process.ServerProcess;
import java.util.List;
import java.util.stream.Stream;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.message.Message;

/** Measures the time from the start of a server to its first accepted message. */
record StartBenchmark(BenchmarkSetup setup) {

  private static final int BODY_BYTES = 64 * 1024;
  private static final int BATCH = 32;

  void run() throws Exception {
    List<String> options = ServerFlags.withClassCache(BenchmarkSetup.serverJar());
    setup.print(
        "%nserver start to first accepted message, %s class cache%n",
        options.equals(ServerFlags.broker()) ? "without" : "with");
    long begin = System.nanoTime();
    try (ServerProcess server = BenchmarkSetup.server(setup.folder("start"), options, List.of())) {
      report("empty directory", begin, server);
      int gigabytes = setup.number("log-gb", 10);
      fill(server, gigabytes);
      server.kill();
      begin = System.nanoTime();
      server.restart();
      report("after SIGKILL with " + gigabytes + " GB of log", begin, server);
    }
  }

  private void report(String name, long begin, ServerProcess server) throws Exception {
    double ready = (System.nanoTime() - begin) / 1e9;
    DefaultMQProducer producer = producer(server);
    while (!accepted(producer)) {
      Thread.onSpinWait();
    }
    double accepted = (System.nanoTime() - begin) / 1e9;
    producer.shutdown();
    setup.print(
        "%-36s ready after %.2f s, first message accepted after %.2f s (client start included)%n",
        name, ready, accepted);
  }

  private static DefaultMQProducer producer(ServerProcess server) throws Exception {
    return OfficialProducers.started(new DefaultMQProducer("start-producer"), server.nameServer());
  }

  private static boolean accepted(DefaultMQProducer producer) {
    try {
      return producer.send(new Message("start", new byte[100])).getSendStatus()
          == SendStatus.SEND_OK;
    } catch (Exception e) {
      // Not accepted yet; the caller retries and measures the time until it is.
      return false;
    }
  }

  private static void fill(ServerProcess server, int gigabytes) throws Exception {
    DefaultMQProducer producer = producer(server);
    List<Message> batch =
        Stream.generate(() -> new Message("fill", new byte[BODY_BYTES])).limit(BATCH).toList();
    for (long bytes = 0; bytes < gigabytes * 1_000_000_000L; bytes += (long) BATCH * BODY_BYTES) {
      producer.send(batch);
    }
    producer.shutdown();
  }
}
