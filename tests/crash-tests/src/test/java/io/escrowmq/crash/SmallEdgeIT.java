package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.SimulatedLine;
import io.escrowmq.server.process.TestCertificates;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the memory of {@code mq server --small} as an edge. MQTT devices publish 1,000 readings
 * per second, for the last quarter of the time without the uplink. Then larger messages build a
 * backlog, which the link copies over TLS.
 */
@Tag("campaign")
@EnabledOnOs(OS.LINUX)
final class SmallEdgeIT {

  private static final int SECONDS = Integer.getInteger("escrowmq.seconds", 3_600);
  private static final long BACKLOG_BYTES = Long.getLong("escrowmq.megabytes", 5_120) << 20;
  private static final long MAX_ANONYMOUS_BYTES = 220L << 20;
  private static final int DEVICES = 100;
  private static final int ROUNDS_PER_SECOND = 10;
  private static final int READINGS_PER_LARGE_MESSAGE = 80;
  private static final int QOS_1 = 2;
  private static final Pattern END_OFFSET = Pattern.compile("\"maxOffset\":(\\d+)");

  /** Stands in for {@code java}, and passes the settings to the launcher of an installation. */
  private static final String LAUNCHER =
      """
      #!/bin/sh
      JAVA_HOME=$1 CONFIG=
      . "$2"
      while [ "$1" != -jar ]; do shift; done
      SERVER_JAR=$2
      shift 2
      for setting; do shift; set -- "$@" --set "${setting#--}"; done
      prepare_server() { :; }
      server --small "$@"
      """;

  @TempDir Path directory;
  @AutoClose private ServerProcess centre;
  @AutoClose private ServerProcess edge;
  @AutoClose private SimulatedLine line;
  private final List<MqttTestClient> devices = new ArrayList<>();
  private final Random random = new Random(1);
  private long published;
  private long peakBytes;

  @Test
  @Timeout(value = 3, unit = TimeUnit.HOURS)
  void staysWithinItsMemoryUnderLoadAndWithABacklog() throws Exception {
    startSites();
    try {
      connectDevices();
      publishSteadily("with the uplink", SECONDS - SECONDS / 4);
      awaitCopied();
      line.cut();
      publishSteadily("without the uplink", SECONDS / 4);
      for (long bytes = 0; bytes < BACKLOG_BYTES; ) {
        bytes += publishRound(READINGS_PER_LARGE_MESSAGE);
      }
      report("backlog of " + (BACKLOG_BYTES >> 20) + " MB stored");
    } finally {
      devices.forEach(MqttTestClient::close);
    }
    line.restore();
    awaitCopied();
    report("backlog copied");
    assertThat(peakBytes).isLessThan(MAX_ANONYMOUS_BYTES);
  }

  private void startSites() throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
    certificates.install("centre");
    centre =
        ServerProcess.start(
            ServerProcess.jar(),
            directory.resolve("centre"),
            List.of("-Xmx512m", "-XX:+UseSerialGC"),
            List.of(
                "--escrowmq.remoting.tls-certificate=" + certificates.certificate(),
                "--escrowmq.remoting.tls-key=" + certificates.key()));
    centre.request("PUT", "/api/v1/links/shop", "{\"up\":[\"readings\"]}");
    line = new SimulatedLine(centre::nameServer);
    Path launcher = Files.writeString(directory.resolve("launcher"), LAUNCHER);
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
    edge =
        ServerProcess.launch(
            launcher,
            ServerProcess.jar(),
            directory.resolve("shop"),
            List.of(
                System.getProperty("java.home"), "../../tools/packaging/src/main/dist/lib/mq.sh"),
            List.of(
                "--escrowmq.site=shop",
                "--escrowmq.mqtt.port=0",
                "--escrowmq.http.port=0",
                "--escrowmq.link.centre.servers=" + line.address(),
                "--escrowmq.link.centre.tls-authority=" + certificates.authority(),
                "--escrowmq.link.centre.up=readings"));
    edge.awaitReady();
    report("started");
  }

  private void connectDevices() {
    String[] address = edge.endpoint("mqtt").split(":", -1);
    for (int i = 0; i < DEVICES; i++) {
      devices.add(
          MqttTestClient.connect(
              new InetSocketAddress(address[0], Integer.parseInt(address[1])),
              ConnectBuilder.of("sensor-" + i).keepAlive(0)));
      devices.getLast().expectAccepted();
    }
  }

  private void publishSteadily(String phase, int seconds) throws IOException {
    long startNanos = System.nanoTime();
    for (int round = 1; round <= seconds * ROUNDS_PER_SECOND; round++) {
      publishRound(1);
      LockSupport.parkNanos(
          startNanos + TimeUnit.SECONDS.toNanos(round) / ROUNDS_PER_SECOND - System.nanoTime());
      if (round % (60 * ROUNDS_PER_SECOND) == 0) {
        report(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) + " s " + phase);
      }
    }
  }

  /** Publishes one message from each device, and returns the bytes of the bodies. */
  private long publishRound(int readingsPerMessage) throws IOException {
    long bytes = 0;
    for (int i = 0; i < DEVICES; i++) {
      String body =
          "{\"device\":\"sensor-%s\",\"time\":%s,\"temperature\":%s,\"humidity\":%s,\"battery\":87,\"ok\":true}"
              .formatted(
                  i,
                  System.currentTimeMillis(),
                  random.nextInt(4_000) / 100.0,
                  random.nextInt(1_000) / 10.0)
              .repeat(readingsPerMessage);
      MqttTestClient device = devices.get(i);
      device.send(device.message(QOS_1, 1, "readings/" + i + "/temp", body));
      bytes += body.length();
    }
    devices.forEach(it -> assertThat(it.expect(ServerPacket.PUBACK).code()).isZero());
    published += DEVICES;
    sampleMemory();
    return bytes;
  }

  private void awaitCopied() {
    await()
        .atMost(Duration.ofHours(1))
        .pollInterval(Duration.ofMillis(500))
        .pollInSameThread()
        .until(() -> {
          sampleMemory();
          return copied() >= published;
        });
    assertThat(copied()).isEqualTo(published);
  }

  private long copied() {
    return END_OFFSET
        .matcher(centre.get("/api/v1/topics/readings"))
        .results()
        .mapToLong(it -> Long.parseLong(it.group(1)))
        .sum();
  }

  /** Returns the resident memory without mapped files, which the kernel can reclaim. */
  private long sampleMemory() throws IOException {
    assertThat(edge.isAlive()).as(edge::logTail).isTrue();
    long bytes =
        Files.readAllLines(Path.of("/proc/" + edge.pid() + "/status")).stream()
            .filter(it -> it.startsWith("RssAnon:"))
            .mapToLong(it -> Long.parseLong(it.replaceAll("\\D", "")) << 10)
            .findFirst()
            .orElseThrow();
    peakBytes = Math.max(peakBytes, bytes);
    return bytes;
  }

  private void report(String phase) throws IOException {
    System.out.printf(
        "measured: %s: %s messages, %s MB without files (peak %s), %s processor seconds%n",
        phase, published, sampleMemory() >> 20, peakBytes >> 20, edge.cpuTime().toSeconds());
  }
}
