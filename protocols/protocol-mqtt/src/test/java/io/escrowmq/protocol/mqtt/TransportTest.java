package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** TLS and WebSockets on the port of plain connections. */
final class TransportTest extends WithServer {

  /** A WebSocket client that records the received frames. */
  private final class Page implements WebSocket.Listener, AutoCloseable {
    final BlockingQueue<Integer> bytes = new LinkedBlockingQueue<>();
    final CompletableFuture<Boolean> closed = new CompletableFuture<>();
    final HttpClient http = HttpClient.newHttpClient();

    WebSocket open(UnaryOperator<WebSocket.Builder> with) {
      return with.apply(http.newWebSocketBuilder())
          .buildAsync(
              URI.create("ws://127.0.0.1:" + server.address().getPort() + "/any/path"), this)
          .join();
    }

    @Override
    public CompletionStage<?> onBinary(WebSocket socket, ByteBuffer data, boolean last) {
      while (data.hasRemaining()) {
        bytes.add(data.get() & 0xFF);
      }
      socket.request(1);
      return null;
    }

    @Override
    public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
      closed.complete(true);
      return null;
    }

    @Override
    public void onError(WebSocket socket, Throwable error) {
      closed.complete(true);
    }

    @Override
    public void close() {
      http.shutdownNow();
    }
  }

  @Test
  void packetsBeginAndEndAnywhereInFrames() {
    Page page = server.closing(new Page());
    WebSocket socket = page.open(it -> it.subprotocols("other", "mqtt"));
    byte[] all =
        PacketBytes.bytes(
            new ConnectBuilder(4, "framed").bytes(),
            PacketBytes.packet(0x32, "framed", (short) 7),
            0xC0,
            0);

    for (int at = 0; at < all.length; at += 5) {
      socket
          .sendBinary(
              ByteBuffer.wrap(all, at, Math.min(5, all.length - at)),
              at % 2 == 1 || at + 5 >= all.length)
          .join();
    }

    assertThat(socket.getSubprotocol()).isEqualTo("mqtt");
    await().until(() -> page.bytes.size() == 10);
    assertThat(page.bytes)
        .startsWith(0x20, 2, 0, 0)
        .containsSequence(0x40, 2, 0, 7)
        .containsSequence(0xD0, 0);
  }

  @Test
  void aFrameOfTextEndsTheConnection() {
    Page page = server.closing(new Page());
    page.open(it -> it.subprotocols("mqtt")).sendText("hello", true).join();
    assertThat(page.closed.join()).isTrue();
  }

  @Test
  void pagesOfStrangersAndOtherSubprotocolsAreRefused() {
    Page page = server.closing(new Page());

    assertThatThrownBy(() ->
            page.open(it -> it.subprotocols("mqtt").header("Origin", "https://stranger.example")))
        .hasStackTraceContaining("403");
    assertThatThrownBy(() -> page.open(it -> it.subprotocols("stomp")))
        .hasStackTraceContaining("400");
  }

  @Test
  void withACertificateEveryConnectionIsEncrypted(@TempDir Path folder) throws Exception {
    X509Bundle bundle =
        new CertificateBuilder()
            .algorithm(CertificateBuilder.Algorithm.ecp256)
            .subject("CN=localhost")
            .addSanIpAddress("127.0.0.1")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    Map<String, String> options =
        Map.of(
            "tls-certificate",
                Files.writeString(folder.resolve("certificate.pem"), bundle.getCertificatePEM())
                    .toString(),
            "tls-key",
                Files.writeString(folder.resolve("key.pem"), bundle.getPrivateKeyPEM()).toString());
    SSLContext trusting = SSLContext.getInstance("TLS");
    trusting.init(null, new TrustManager[] {bundle.toTrustManager()}, null);
    try (MqttFixture own = MqttFixture.with(options)) {
      int port = own.address().getPort();
      MqttTestClient subscriber =
          own.closing(
              new MqttTestClient(trusting.getSocketFactory().createSocket("127.0.0.1", port), 5));
      subscriber.send(ConnectBuilder.of("").bytes()).expectAccepted();
      subscriber.subscribe("secret", 1);
      MqttConnectOptions secure = new MqttConnectOptions();
      secure.setSocketFactory(trusting.getSocketFactory());
      try (MqttClient page =
          new MqttClient("wss://127.0.0.1:" + port, "page", new MemoryPersistence())) {
        page.connect(secure);
        page.publish("secret", "over wss".getBytes(UTF_8), 1, false);
        page.disconnect();
      }

      assertThat(subscriber.take().text()).isEqualTo("over wss");
      assertThatThrownBy(() -> own.connect(ConnectBuilder.of("plain")))
          .isInstanceOf(UncheckedIOException.class);
      assertThat(new MqttProtocolProvider().isProtected(options)).isTrue();
      assertThat(new MqttProtocolProvider().isProtected(Map.of())).isFalse();
    }
  }

  @Test
  void unfinishedPacketsHaveALimitTogether() throws Exception {
    try (MqttFixture own = MqttFixture.with(Map.of("max-unfinished-size", "64KB"))) {
      MqttTestClient first = own.device();
      byte[] packet = first.message(2, 1, "long", "x".repeat(50_000));
      first.send(Arrays.copyOf(packet, 30_000));
      await().until(() -> own.figure("unfinished-bytes") == 30_000);

      assertEnds(own.device().send(Arrays.copyOf(packet, 30_000)), 0x89);

      assertThat(first.send(Arrays.copyOfRange(packet, 30_000, packet.length)).next().type())
          .isEqualTo(ServerPacket.PUBACK);
      await().until(() -> own.figure("unfinished-bytes") == 0);
    }
  }
}
