package io.escrowmq.protocol.coap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.eclipse.californium.core.coap.CoAP.Code.POST;

import io.escrowmq.spi.protocol.testkit.Login;
import java.io.File;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.Response;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/** CoAP over a network that drops a tenth of the datagrams in each direction. */
final class LossIT {

  /** A lossy UDP proxy between one client and the server. */
  private static final class LossyWay implements AutoCloseable {
    private final DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final AtomicInteger dropped = new AtomicInteger();

    LossyWay(InetSocketAddress server, Random random) throws SocketException {
      Thread.ofVirtual().start(() -> pass(server, random));
    }

    private void pass(InetSocketAddress server, Random random) {
      SocketAddress client = server;
      try {
        while (true) {
          DatagramPacket packet = new DatagramPacket(new byte[4096], 4096);
          socket.receive(packet);
          boolean answer = packet.getSocketAddress().equals(server);
          client = answer ? client : packet.getSocketAddress();
          packet.setSocketAddress(answer ? client : server);
          if (random.nextInt(10) == 0) {
            dropped.incrementAndGet();
          } else {
            socket.send(packet);
          }
        }
      } catch (IOException e) {
        assertThat(socket.isClosed()).as("closed, after %s", e).isTrue();
      }
    }

    InetSocketAddress address() {
      return (InetSocketAddress) socket.getLocalSocketAddress();
    }

    @Override
    public void close() {
      socket.close();
    }
  }

  @Test
  void californiumStoresEachMessageOnceAndGetsAllBack() throws Exception {
    long seed = Long.getLong("escrowmq.seed", System.nanoTime());
    System.out.println("LossIT: -Descrowmq.seed=" + seed);
    try (CoapFixture server = new CoapFixture(false)) {
      LossyWay way = server.closing(new LossyWay(server.address(), new Random(seed)));
      Sensor sensor = server.closing(new Sensor(way.address(), Optional.empty()));
      List<String> sent =
          IntStream.range(0, Integer.getInteger("escrowmq.messages", 40))
              .mapToObj(i -> i + " " + "x".repeat(i % 10 == 0 ? 3000 : 0))
              .toList();

      for (String text : sent) {
        assertThat(sensor.ask(POST, "t/lossy", text).isSuccess()).isTrue();
      }

      assertThat(server.texts("lossy")).isEqualTo(sent);
      Set<String> got = new HashSet<>();
      while (got.size() < sent.size()) {
        // An answer in blocks is lost with its last one, and its message comes again.
        Response message = sensor.ask(POST, "g/g/lossy?lease=5", "");
        if (message.getCode() == CoAP.ResponseCode.CREATED) {
          got.add(message.getPayloadString());
          sensor.acknowledge(message);
        }
      }
      assertThat(got).containsExactlyInAnyOrderElementsOf(sent);
      assertThat(way.dropped.get()).isPositive();
    }
  }

  private static String libcoap() {
    Optional<Path> found =
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .map(folder -> Path.of(folder, "coap-client-openssl"))
            .filter(Files::exists)
            .findFirst();
    if (found.isEmpty()) {
      System.out.println("left out: LossIT (libcoap's client) needs libcoap3-bin");
      Assumptions.abort("needs libcoap3-bin");
    }
    return found.get().toString();
  }

  private static Process run(String... words) throws IOException {
    return new ProcessBuilder(Stream.concat(Stream.of(libcoap()), Stream.of(words)).toList())
        .redirectErrorStream(true)
        .start();
  }

  private static String said(Process process) throws Exception {
    String text = new String(process.getInputStream().readAllBytes(), UTF_8);
    process.waitFor();
    return text;
  }

  @Test
  void whatLibcoapIsToldIsStoredOnce() throws Exception {
    try (CoapFixture server = new CoapFixture(false)) {
      Map<String, Process> clients = new HashMap<>();
      for (int i = 0; i < Integer.getInteger("escrowmq.messages", 12); i++) {
        LossyWay way = server.closing(new LossyWay(server.address(), new Random(i * 7919L)));
        String text = i + "x".repeat(i % 4 == 0 ? 1500 : 0);
        clients.put(
            text,
            run(
                "-v",
                "6",
                "-m",
                "post",
                "-e",
                text,
                "coap://127.0.0.1:" + way.address().getPort() + "/t/lossy"));
      }

      List<String> acknowledged = new ArrayList<>();
      for (var client : clients.entrySet()) {
        if (said(client.getValue()).contains("c:2.04")) {
          acknowledged.add(client.getKey());
        }
      }

      assertThat(acknowledged).hasSizeGreaterThan(clients.size() / 2);
      assertThat(server.texts("lossy")).containsAll(acknowledged).doesNotHaveDuplicates();
    }
  }

  @Test
  void libcoapLogsInWithAUsersSecret() throws Exception {
    try (CoapFixture server = new CoapFixture(true)) {
      String at = "coaps://127.0.0.1:" + server.address().getPort();
      Login ann = CoapFixture.ANN;
      String text = "x".repeat(2000);

      said(run("-u", ann.user(), "-k", ann.secret(), "-m", "put", "-e", text, at + "/t/config/7"));

      assertThat(said(run("-u", ann.user(), "-k", ann.secret(), at + "/t/config/7")).strip())
          .isEqualTo(text);
      assertThat(
              said(run("-u", ann.user(), "-k", ann.secret(), "-m", "post", at + "/g/g/config"))
                  .strip())
          .isEqualTo(text);
    }
  }
}
